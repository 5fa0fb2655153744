// For hosts without SSH access: a self-contained installer for each, equivalent to `quorate deploy`.

import { join } from 'node:path';
import { Readable } from 'node:stream';
import { replaceFile } from '#pki';
import { installerText } from '#templates';
import { readOwnedAuthorities, revokedSerials } from '../../../dir/authority-history.ts';
import { memberFiles } from '../../../dir/layout.ts';
import { isUnspecified } from '../../../plan/address.ts';
import {
  effectiveSettings,
  hasHostUpkeep,
  listenAddress,
  type Member,
  metricsPort,
  peerUrl,
} from '../../../plan/plan.ts';
import { formatAccount } from '../../../plan/service-account.ts';
import { engineFor } from '../../engine/engines.ts';
import { checksV2Store } from '../../engine/etcd-upgrades.ts';
import type { Release, ReleaseOptions } from '../../packaging/release.ts';
import { streamTar } from '../../packaging/tar.ts';
import type { PackedFirstData } from '../first-data.ts';
import { type HostLayout, hostCrlPath } from '../host-layout.ts';
import { hostCommand } from '../planned-release.ts';
import { peersForRestart } from '../restart-quorum.ts';
import { isEarly, type Stage } from '../stage.ts';
import { equals, type HostRequirement, not, refuseIf, renderRequirements, warnIf } from './conditions.ts';
import { packFiles } from './host.ts';
import type { DirLineage } from './lineage.ts';
import { reasonsToKeep } from './node-requirements.ts';
import { type OwnerRequirement, ownerRequirements } from './owner-requirements.ts';
import { renderHostRecord } from './record.ts';
import { hostRequirements } from './requirements.ts';
import { type DeploymentContext, hostFiles } from './tree.ts';
import { minorVersion } from './version-requirements.ts';

interface InstallerOptions extends DeploymentContext {
  readonly folder: string;
  readonly release: Release | undefined;
  /** The release of Quorate for the portal and upkeep, if this host needs one. */
  readonly tools: Release | undefined;
  /** The release options that the administrator gave. */
  readonly requested: ReleaseOptions;
  readonly lineage: DirLineage;
  readonly stage: Stage;
  /** The version of etcd for which the running member has been prepared. */
  readonly preparedFor?: string | undefined;
  /** For a member that founds an etcd cluster. Its host decides whether it is used. */
  readonly firstData: PackedFirstData | undefined;
}

/**
 * Converts an ownership requirement for an installer: adds its hint, and the installer option that waives it, if any.
 */
function forInstaller(
  { kind, when, what: found }: OwnerRequirement,
  { name }: Member,
  layout: HostLayout,
): HostRequirement[] {
  const what = found.replace(/^the host/, 'this host');
  const outdatedHint = `write the script from the newest copy of the cluster's folder. If that is lost: copy ${hostCrlPath(layout)} to the machine with that folder, run quorate deploy --recover --crl FILE and quorate deploy --script there, and run the new script with --recover`;
  switch (kind) {
    case 'other-member':
      return [
        refuseIf(
          when,
          what,
          `check that this is the host of ${name}; clusters that share a host need cluster.instance`,
        ),
      ];
    case 'other-engine':
      return [refuseIf(when, what, 'uninstall it first, with the script that installed it')];
    case 'other-ca':
    case 'overwritten-ca':
      return [
        warnIf([...when, equals('option', '--replace-ca')], what),
        refuseIf(
          when,
          what,
          'use the folder that deployed it. If that is lost: sh {script} --replace-ca keeps the data, and every client needs a new kit',
        ),
      ];
    case 'newer-copy':
      return [
        refuseIf(
          [...when, not(equals('option', '--recover'))],
          `this script is outdated: this host was deployed from a newer copy (${what})`,
          outdatedHint,
        ),
      ];
    case 'newer-revocations':
      return [refuseIf(when, `this script is outdated: ${what}`, outdatedHint)];
  }
}

async function renderOwnerRequirements(
  member: Member,
  { plan, dir, layout, lineage }: InstallerOptions,
): Promise<string> {
  const known = await readOwnedAuthorities(dir);
  const revoked = [...(await revokedSerials(dir, known))];
  const requirements = ownerRequirements(plan, member, { known, revoked, generations: lineage.generations });
  return renderRequirements(requirements.flatMap((each) => forInstaller(each, member, layout)));
}

/** Renders the `NAME VALUE` lines that `value` in templates/host/installer.sh reads. */
function valuesText(member: Member, options: InstallerOptions): string {
  const { plan, layout, release, tools, firstData, preparedFor } = options;
  const engine = engineFor(plan);
  const listen = listenAddress(member);
  const values = {
    cluster: plan.cluster.name,
    engine: plan.cluster.engine,
    run: plan.cluster.run,
    command: hostCommand(plan),
    suffix: layout.suffix,
    member: member.name,
    port: member.clientPort,
    'health-port': metricsPort(member),
    listen: isUnspecified(listen) ? '' : listen,
    host: plan.members.map(({ name, host }) => `${name} ${host}`),
    'read-at-start': [...layout.startFiles(member), ...(engine.reloadsCa ? [] : [join(layout.etc, memberFiles.ca)])],
    'written-at': Math.floor(Date.now() / 1000),
    'peers-for-restart': peersForRestart(plan.members, member),
    joins: member.joins === true,
    'has-run': !isEarly(options.stage),
    'first-ids': firstData?.ids ?? [],
    'peer-url': plan.members.filter(({ name }) => name !== member.name).map(peerUrl),
    certificates: layout.etc,
    portal: plan.portal?.member === member.name,
    upkeep: hasHostUpkeep(plan),
    tools: tools?.id ?? '',
    data: layout.dataFolder(member),
    'data-link': layout.dataLink,
    record: layout.recordFile,
    user: layout.account?.user ?? '',
    group: layout.account?.group ?? '',
    commands: layout.commandFolder ?? '',
    release: release?.id ?? '',
    prepared: preparedFor === undefined ? '' : minorVersion(preparedFor),
    'checks-v2': engine.name === 'etcd' && checksV2Store(effectiveSettings(plan, member)),
    'start-seconds': layout.startTimeoutMs / 1000,
    started: layout.startedText(member),
  };
  return Object.entries(values)
    .flatMap(([name, value]) => [value].flat().map((each) => `${name} ${each}\n`))
    .join('');
}

function describeRelease({ id, archive, architecture }: Release): string {
  if (archive === undefined) return `- has the kubelet pull ${id}`;
  return `- installs the release ${id}, for ${architecture}`;
}

function describeEffects(member: Member, paths: readonly string[], options: InstallerOptions): string[] {
  const { plan, layout, release, tools } = options;
  const { account, commandFolder } = layout;
  const ofRelease = plan.cluster.engine === 'etcd' ? 'etcd and its tools' : 'quorate';
  const commands = [release && ofRelease, tools && 'quorate'].filter(Boolean).join(', ');
  const releases = [release, tools].filter((each) => each !== undefined);
  const ofUnit = account && [
    `- creates the system account ${formatAccount(account)}, unless it exists, and makes it the data's owner`,
    "- renames another installation's unit of the same name, and its drop-ins, to *.before-quorate",
  ];
  return [
    ...releases.map(describeRelease),
    ...(commandFolder !== undefined && releases.length > 0
      ? [`- links the commands (${commands}) from ${commandFolder}`]
      : []),
    ...(ofUnit ?? []),
    `- creates the data folder ${layout.dataFolder(member)}, and a link into it, ${layout.dataLink}`,
    ...(options.firstData
      ? ["- in a new cluster, fills that folder with the plan's users and roles, with auth enabled"]
      : []),
    '- writes these files:',
    ...[...paths, layout.recordFile].sort().map((path) => `    ${path}`),
    `- ${layout.startSummary(member)}`,
    '- restarts a running member only for a new release, or for files that it reads only at its start',
  ];
}

/**
 * Whether the installer embeds this file as readable text. Units, settings and scripts are, so that they can be
 * reviewed.
 */
const isReviewable = (path: string): boolean => /\.(service|path|timer)$|\/(member\.env|start-checks\.sh)$/.test(path);

/** An installer's hints are read on its host, which does not have the manual at this machine's path. */
const locatePage = (page: string): string => `the page docs/${page}.md of Quorate's manual`;

/**
 * Writes FOLDER/install-NAME.sh.
 * @returns Its path.
 */
export async function writeInstaller(member: Member, options: InstallerOptions): Promise<string> {
  const { plan, folder, layout, release, tools, requested, stage } = options;
  const files = [...(await hostFiles(options, member))];
  const reviewable = files.filter(([path]) => isReviewable(path)).map(([path, content]) => [path, content.toString()]);
  const text = installerText({
    cluster: plan.cluster.name,
    member: member.name,
    host: member.host,
    run: layout.script,
    effects: describeEffects(
      member,
      files.map(([path]) => path),
      options,
    ),
    files: {
      values: valuesText(member, options),
      ...Object.fromEntries(reviewable),
    },
  });
  const contents = {
    record: await renderHostRecord(member, options),
    requirements: renderRequirements(hostRequirements({ plan, layout, member, release, tools, stage, locatePage })),
    'keep-release': renderRequirements(reasonsToKeep('release', release, requested)),
    'keep-tools': renderRequirements(reasonsToKeep('tools', tools, requested)),
    'owner-requirements': await renderOwnerRequirements(member, options),
    'tree.tar': (await packFiles(new Map(files.filter(([path]) => !isReviewable(path))))).bytes,
    ...(release?.archive && { release: (await release.archive()).bytes }),
    ...(tools?.archive && { tools: (await tools.archive()).bytes }),
    ...(options.firstData && { 'first-data': options.firstData.archive.bytes }),
    // A last entry lets the installer detect truncation, since tar accepts an archive that is cut off between files.
    end: '',
  };
  const archive = await Readable.from(
    streamTar(Object.entries(contents).map(([path, content]) => ({ path, mode: 0o600, content }))),
  ).toArray();
  const path = join(folder, `install-${member.name}.sh`);
  await replaceFile(path, [Buffer.from(text), ...archive], 0o700);
  return path;
}
