import { join } from 'node:path';
import { privateMode } from '#pki';
import { staticPod } from '#templates';
import { memberTree } from '../../dir/layout.ts';
import { effectiveSettings, type Member, metricsPort, type Plan } from '../../plan/plan.ts';
import { logFilesOf } from '../../plan/settings-checks.ts';
import { usageError } from '../../util/errors/usage.ts';
import { engineFor } from '../engine/engines.ts';
import { podRestartStep } from './hints.ts';
import { staticPodSteps } from './host-contents.ts';
import { commonLayout, type HostLayout, imageVersion, listensOnLowPort } from './host-layout.ts';
import { memberSettings } from './member-settings.ts';
import { podImage } from './planned-release.ts';
import type { RuntimeFile } from './runtime-file.ts';

const manifestFolder = '/etc/kubernetes/manifests';

/** Members as static pods, which the kubelet runs without an API server. */
export function staticPodLayout(plan: Plan): HostLayout {
  const engine = engineFor(plan);
  const common = commonLayout(plan);
  const { service, prefix, etc, suffix } = common;
  const image = podImage(plan, prefix);
  const isBuilt = plan.cluster.image === undefined && engine.name === 'included';
  const manifestPath = ({ name }: Member): string => `${manifestFolder}/${name}${suffix}.yaml`;
  // Manifests are uploaded to a staging folder. The host script puts one in the kubelet's folder to start the member.
  const hostPath = (path: string): string => common.hostPath(path).replace(manifestFolder, `/etc/kubernetes/${prefix}`);

  const settings = (member: Member) =>
    memberSettings(plan, member, {
      certificates: etc,
      revocations: etc,
      data: common.dataFolder(member),
      hasOwnHost: true,
    });

  const manifest = (member: Member): RuntimeFile => ({
    path: join(memberTree(member.name), manifestPath(member)),
    mode: privateMode,
    title: `static pod manifest of ${member.name}`,
    content: staticPod({
      name: `${service}-${member.name.toLowerCase()}`,
      component: engine.command[0],
      image,
      command: engine.command,
      variables: settings(member),
      certificateFolder: etc,
      dataFolder: common.dataFolder(member),
      ...(logFilesOf(effectiveSettings(plan, member)).length > 0 && { logFolder: `/var/log/${service}` }),
      metricsPort: metricsPort(member),
      dataLink: common.dataLink,
      dataGuard: engine.name === 'etcd' ? 'member-folder' : 'marker',
      fields: plan.cluster.pod ?? {},
      lowPort: listensOnLowPort(settings(member)),
    }),
  });

  const layout: HostLayout = {
    ...common,
    script: 'static-pod',
    crlFolder: 'etc/quorate',
    // The kubelet has to unpack the image, and may have to pull it.
    startTimeoutMs: 180_000,
    hostPath,
    portalCommand: 'quorate',
    startSummary: (member) => `starts the member by copying its manifest to ${manifestPath(member)}`,
    settings,
    files: (member) => [manifest(member)],
    startFiles: (member) => [hostPath(manifestPath(member).slice(1))],
    async release(request) {
      if (request.etcd !== undefined) throw usageError('static pods get etcd from the image that the plan names');
      const built = plan.cluster.image === undefined ? await engine.image({ ...request, service: prefix }) : undefined;
      if (built === undefined && (request.program ?? request.node) !== undefined)
        throw usageError(`--program and --node have no effect: the kubelet pulls ${image}`);
      return built ?? { id: image, version: imageVersion(image) };
    },
    installSteps: () => staticPodSteps(plan, layout, manifestFolder, { name: image, isBuilt }),
    restartLine: 'systemctl restart kubelet; journalctl -eu kubelet',
    manualRestart: (member) => podRestartStep(member, manifestPath(member)),
    startedText: ({ name }) => `the kubelet starts ${name}`,
  };
  return layout;
}
