// The public API of templates/: functions that write files for other programs, with each value quoted for the file's format.

export { templateFile } from './files.js';
export { type HostScript, hostScript } from './host-scripts.js';
export { dailyRenewal, type Kit, kitEnvironment, kitPowerShell, kitReadme } from './kit.js';
export {
  type ExternalEtcd,
  isNamespaceName,
  isSecretName,
  type KubeadmVersion,
  kubeadmConfiguration,
  kubeadmVersions,
  type StaticPod,
  staticPod,
  type TlsSecret,
  tlsSecret,
} from './kubernetes.js';
export { dashboard } from './monitoring/dashboard.js';
export {
  alertRules,
  type Monitored,
  monitoringFiles,
  monitoringMark,
  prometheusConfiguration,
} from './monitoring/prometheus.js';
export {
  environmentFile,
  markdownCode,
  powerShellWord,
  shellArgument,
  shellWord,
  TemplateError,
  type TemplateErrorCode,
  typedArgument,
  type Variables,
} from './quoting.js';
export { statefulSetManifests, statefulSetSecret } from './statefulset.js';
export {
  type CertificateUnits,
  certificateUnits,
  hostUpkeepUnits,
  type MemberUnit,
  memberUnit,
  portalUnit,
  type UpkeepUnits,
  upkeepUnits,
} from './units.js';
