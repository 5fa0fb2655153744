// The public API of templates/: functions that generate files for other programs, with each value quoted for the file's
// format.

export {
  type ApplicationConnection,
  applicationGuide,
  corednsSettings,
  httpSettings,
  patroniSettings,
  traefikSettings,
  withSettingsPassword,
} from './applications.js';
export { type CertificateUnits, certificateUnits } from './certificate-units.js';
export { templateFile } from './files.js';
export { type HostRunMode, type HostScript, hostScript } from './host-scripts.js';
export { type InstalledFile, type InstallSteps, installGuide } from './install-guide.js';
export { installerText } from './installer.js';
export { type Kit, kitReadme } from './kit.js';
export {
  etcdctlSources,
  type KitShell,
  kitEnvironment,
  kitLoader,
  kitLoaderFile,
  kitLoginLine,
  kitPowerShell,
  kitPreamble,
  kitTestCommand,
  loadKitLine,
  reloadExample,
  renewKitLine,
  standaloneEtcdctlLine,
} from './kit-lines.js';
export {
  type ExternalEtcd,
  isNamespaceName,
  isSecretName,
  type KubeadmVersion,
  kubeadmConfiguration,
  kubeadmVersions,
  podNameMarker,
  type StaticPod,
  staticPod,
  type TlsSecret,
  tlsSecret,
  unescapePodValue,
} from './kubernetes.js';
export { type MemberUnit, memberUnit } from './member-unit.js';
export { renderDashboard } from './monitoring/dashboard.js';
export {
  alertRules,
  type MonitoredCluster,
  monitoringFileHeader,
  monitoringFiles,
  prometheusConfiguration,
} from './monitoring/prometheus.js';
export type { PodFields } from './pod-fields.js';
export { portalUnit } from './portal-unit.js';
export {
  environmentFile,
  markdownCode,
  quotePowerShell,
  quoteShell,
  quoteShellIfNeeded,
  quoteShellPrintable,
  TemplateError,
  type TemplateErrorCode,
  type Variables,
} from './quoting.js';
export { completionScripts, completionSubcommand, shells } from './shell-completion.js';
export { statefulSetManifests, statefulSetSecret } from './statefulset.js';
export { type Directives, directiveValues, isSingleUnitLine, type UnitDirectives } from './unit-directives.js';
export type { ServiceAccount } from './unit-parts.js';
export { accessJobUnits, hostUpkeepUnits, type UpkeepUnits, upkeepUnits } from './upkeep-units.js';
