// Members on hosts whose files the user copies: `cluster.filesOnly`.

import { publicMode } from '#pki';
import { installGuide } from '#templates';
import { installGuideFile } from '../../dir/layout.ts';
import { hasHostUpkeep, type Plan } from '../../plan/plan.ts';
import { isLongLived } from '../../plan/validity.ts';
import { command } from '../../util/errors/hints.ts';
import { engineFor } from '../engine/engines.ts';
import type { HostLayout } from './host-layout.ts';
import { hostUpkeepSettings } from './host-upkeep.ts';
import { sshRuntime } from './hosts/runtime.ts';
import { installerHint } from './installer-hints.ts';
import type { FilesOnlyMembers, Runtime, RuntimeTexts } from './runtime.ts';
import type { RuntimeFile } from './runtime-file.ts';

function guideFile(plan: Plan, layout: HostLayout): RuntimeFile {
  const { cluster, members, portal, upkeep } = plan;
  const content = installGuide({
    ...layout.installSteps(),
    cluster: cluster.name,
    members: members.map(({ name, host, peerHost, clientPort, peerPort }) => ({
      name,
      host,
      ports: [
        String(clientPort),
        peerHost === undefined ? String(peerPort) : `${peerPort} (only at ${peerHost})`,
        ...(portal?.member === name ? [String(portal.port)] : []),
      ],
    })),
    startsWithAuth: engineFor(plan).readsInitialAccess,
    isLongLived: isLongLived(plan),
    keepsHistory: upkeep?.keepHistory === true,
    ...(hasHostUpkeep(plan) && { hostBackups: hostUpkeepSettings(plan).backups }),
  });
  return { path: installGuideFile, mode: publicMode, title: 'installation guide', content };
}

function textsOf(texts: RuntimeTexts): RuntimeTexts {
  return {
    ...texts,
    start: `follow ${installGuideFile} in the cluster's folder`,
    startRestored: `on all hosts, stop the member, and move the contents of its data folder away. Copy the contents of each folder above into it, and give them the owner of the data folder. Then start all members, and run ${command('bootstrap')}`,
    reloadHint: `${installerHint('DIR')}; then run the same command again`,
    deliver: installerHint,
  };
}

/**
 * Creates the runtime for a plan with `filesOnly`. Only `quorate deploy` logs in to the hosts, even if it has installed
 * them before. All other commands treat the members as unmanaged.
 */
export function filesOnlyRuntime(plan: Plan, layout: HostLayout): Runtime<FilesOnlyMembers> {
  const overSsh = sshRuntime(plan, layout);
  const { startedMembers, foreignMembers, forgetMembers } = overSsh.driver;
  const texts = textsOf(overSsh.texts);
  return {
    layout: { ...overSsh.layout, clusterFiles: () => [guideFile(plan, layout)] },
    driver: {
      kind: 'files-only',
      startHint: texts.start,
      manager: async () => 'user',
      startedMembers,
      foreignMembers,
      forgetMembers,
    },
    texts,
  };
}
