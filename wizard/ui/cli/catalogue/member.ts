import { connectionOptions, defineCommand, jsonOption, releaseOptions } from '../command.ts';

// The commands of the group `member`, in the order of its --help.

export const memberCommands = {
  'member list': defineCommand({
    summary: 'list the members of the cluster, and whether they are voters or learners',
    options: { ...connectionOptions, ...jsonOption },
    examples: { 'quorate member list': 'asks the cluster, not the plan' },
  }),
  'member add': defineCommand({
    summary: 'add members to a running cluster, one at a time: as a learner, then as a voter once it is up to date',
    arguments: {
      '<names...>':
        'NAME=ADDRESS for each member, or NAME ADDRESS for one. An address is HOST, HOST:CLIENTPORT, HOST:CLIENTPORT,PEERPORT, or the SSH login USER@HOST; for a peer network, append ,PEERHOST. Members on this machine need none',
    },
    options: { '-y, --yes': 'do not ask', ...releaseOptions, ...jsonOption },
    examples: {
      'quorate member add m4': 'for members on this machine: chooses free ports, and starts it',
      'quorate member add m4 10.0.0.4': 'also installs it on its host, if the cluster was deployed by quorate deploy',
      'quorate member add m4=10.0.0.4 m5=10.0.0.5': 'grows a cluster from three members to five',
    },
    effects: { changesDir: true },
  }),
  'member remove': defineCommand({
    summary: 'remove a member without losing quorum, and revoke its certificates',
    arguments: { '<name>': 'name of the member' },
    options: { '-y, --yes': 'do not ask', ...jsonOption },
    examples: { 'quorate member remove m4': 'safe to repeat if it was interrupted' },
    effects: { changesDir: true, grantsNothing: true },
  }),
  'member replace': defineCommand({
    summary: 'replace a broken member by an empty one with new keys, at the same or another address',
    arguments: {
      '<name>': 'name of the member',
      '[address]':
        'HOST, HOST:CLIENTPORT, HOST:CLIENTPORT,PEERPORT, or the SSH login USER@HOST; for a peer network, append ,PEERHOST',
    },
    options: {
      '-y, --yes': 'do not ask',
      '--force-new-cluster':
        'if a majority has lost its data: continue from the most up-to-date member, without asking',
      ...releaseOptions,
      ...jsonOption,
    },
    examples: {
      'quorate member replace m3': 'the new member copies its data from the others',
      'quorate member replace m3 --yes --force-new-cluster': 'even if the data of a majority is lost',
    },
    effects: { changesDir: true, isUrgent: true },
  }),
};
