import { join } from 'node:path';
import { privateMode, publicMode } from '#pki';
import { accessJobUnits, certificateUnits, directiveValues, hostScript, hostUpkeepUnits, memberUnit } from '#templates';
import { memberFiles, memberFolder, memberTree, upkeepFiles } from '../../dir/layout.ts';
import {
  effectiveDirectives,
  effectiveSettings,
  hasHostUpkeep,
  type Member,
  type Plan,
  plannedEtcdPath,
} from '../../plan/plan.ts';
import { customAccount, serviceAccount } from '../../plan/service-account.ts';
import { logFilesOf } from '../../plan/settings-checks.ts';
import { timeoutSeconds } from '../../plan/unit-values.ts';
import { engineFor, enginesByName } from '../engine/engines.ts';
import { systemdSteps } from './host-contents.ts';
import { commonLayout, type HostLayout, listensOnLowPort, startChecksFile, unitFolder } from './host-layout.ts';
import { accessJob, deployLockPath, exporterFolder, hostUpkeepSettings, jobVariable } from './host-upkeep.ts';
import { minSystemdVersion } from './hosts/run-requirements.ts';
import { memberSettings, settingsFile } from './member-settings.ts';
import { hostRelease } from './planned-release.ts';
import type { RuntimeFile } from './runtime-file.ts';

const minStartSeconds = 60;
const maxStartSeconds = 24 * 3600;

/** Returns how long a rollout waits for a member: at least as long as the plan lets systemd wait, up to one day. */
function startTimeoutMs(plan: Plan): number {
  const planned = plan.members.flatMap((member) => {
    const { TimeoutStartSec, TimeoutSec } = effectiveDirectives(plan, member).Service ?? {};
    return directiveValues(TimeoutStartSec ?? TimeoutSec)
      .slice(-1)
      .filter(Boolean)
      .map(timeoutSeconds);
  });
  return Math.ceil(Math.min(Math.max(minStartSeconds, ...planned), maxStartSeconds)) * 1000;
}

const startChecks = ({ name }: Member): RuntimeFile => ({
  path: join(memberFolder(name), startChecksFile),
  mode: publicMode,
  title: `start checks of ${name}`,
  content: hostScript('start-checks'),
});

/** A backup command from the plan gets no sandbox, because it may need any privilege, such as to mount a share. */
function upkeepSandbox(plan: Plan) {
  const { folder, createsFolder, command } = hostUpkeepSettings(plan).backups;
  if (command !== undefined) return undefined;
  return { backups: folder, createsBackups: createsFolder, metrics: exporterFolder };
}

/** Members as systemd units. */
export function systemdLayout(plan: Plan): HostLayout {
  const engine = engineFor(plan);
  const common = commonLayout(plan);
  const { service, prefix, etc, suffix } = common;
  /** The folder with the member's copies of its certificates and keys. Only root can read the originals. */
  const copies = `/run/${prefix}`;
  const commandFolder = suffix === '' ? '/usr/local/bin' : `/opt/${service}/bin`;
  const executable = (name: string): string => (suffix === '' ? name : `${commandFolder}/${name}`);

  const hasOwnRelease = (plan.portal?.member !== undefined || hasHostUpkeep(plan)) && engine.command[0] !== 'quorate';
  const quorate = hasOwnRelease ? `${common.toolsLink}/bin/quorate` : executable('quorate');

  const settings = (member: Member) =>
    memberSettings(plan, member, {
      certificates: copies,
      revocations: `${etc}-crl`,
      data: common.dataFolder(member),
      hasOwnHost: true,
    });

  // upkeep.json is private, because the backup command in it may contain a secret.
  const upkeepSettings = ({ name }: Member): RuntimeFile[] =>
    hasHostUpkeep(plan)
      ? [
          {
            path: join(memberFolder(name), upkeepFiles.settings),
            mode: privateMode,
            title: `upkeep settings of ${name}`,
            content: `${JSON.stringify(hostUpkeepSettings(plan), undefined, 2)}\n`,
          },
        ]
      : [];

  function units(member: Member): RuntimeFile[] {
    const { environment, access, ...certificates } = memberFiles;
    const { product, listensAfterQuorum, ...unit } = engine.unit;
    const [command, ...args] = engine.command;
    const dataFolder = common.dataFolder(member);
    const account = customAccount(plan);
    const directives = effectiveDirectives(plan, member);
    const { User, Group, ...Service } = directives.Service ?? {};
    const upkeep = { prefix, cluster: plan.cluster.name, command: [quorate, 'upkeep', '--dir', etc] } as const;
    const texts = {
      [`${service}.service`]: memberUnit({
        ...unit,
        description: `${product} member of the cluster ${plan.cluster.name}`,
        command: [plannedEtcdPath(plan) ?? executable(command), ...args],
        lowPort: listensOnLowPort(settings(member)),
        environmentFile: join(etc, environment),
        user: service,
        ...(account && { account }),
        prefix,
        startChecks: {
          script: join(etc, startChecksFile),
          dataLink: common.dataLink,
          clientPort: member.clientPort,
          ...(listensAfterQuorum && { peerPort: member.peerPort }),
        },
        directives: { ...directives, Service },
        writesLogs: logFilesOf(effectiveSettings(plan, member)).length > 0,
        ...(dataFolder !== `/var/lib/${service}` && { dataFolder }),
      }),
      ...certificateUnits({
        user: service,
        ...(account && { account }),
        prefix,
        from: etc,
        to: copies,
        files: [...Object.values(certificates), ...(engine.readsInitialAccess ? [access] : [])],
      }),
      ...(hasHostUpkeep(plan) && hostUpkeepUnits({ ...upkeep, sandbox: upkeepSandbox(plan) })),
      ...(hasHostUpkeep(plan) &&
        accessJobUnits({
          ...upkeep,
          environment: `${jobVariable}=${accessJob}`,
          crlFolder: `${etc}-crl`,
          lockFile: deployLockPath(prefix),
        })),
    };
    return Object.entries(texts).map(([file, content]) => ({
      path: join(memberTree(member.name), unitFolder, file),
      mode: publicMode,
      title: `systemd unit of ${member.name}`,
      content,
    }));
  }

  const layout: HostLayout = {
    ...common,
    script: 'systemd',
    crlFolder: 'etc/quorate-crl',
    startTimeoutMs: startTimeoutMs(plan),
    portalCommand: quorate,
    account: serviceAccount(plan),
    commandFolder,
    startSummary: () => `enables and starts ${service}.service, and any timer or portal above`,
    ...(hasOwnRelease && {
      toolsRelease: (request) =>
        enginesByName.included.release({ ...request, etcd: undefined, service: `${prefix}-tools` }),
    }),
    settings,
    files: (member) => [
      settingsFile(plan, member, settings(member)),
      ...units(member),
      startChecks(member),
      ...upkeepSettings(member),
    ],
    startFiles: () => [join(etc, memberFiles.environment), `${unitFolder}/${service}.service`],
    // With a separate tools release, `--program` and `--node` apply to that release and not to the member's.
    release: (request) =>
      hostRelease(plan, {
        ...request,
        ...(hasOwnRelease && { program: undefined, node: undefined }),
        service,
      }),
    installSteps: () => systemdSteps(plan, layout, minSystemdVersion),
    restartLine: `systemctl restart ${service}; journalctl -eu ${service}`,
    manualRestart: ({ name, host }) => ({
      text: `restart ${name}, on ${host}`,
      shell: `sudo systemctl restart ${service}`,
    }),
    startedText: () => `${service} runs: journalctl --unit=${service} shows its log`,
  };
  return layout;
}
