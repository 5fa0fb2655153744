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
} from './applications.ts';
export { type CertificateUnits, certificateUnits } from './certificate-units.ts';
export { templateFile } from './files.ts';
export { type HostRunMode, type HostScript, hostScript } from './host-scripts.ts';
export { type InstalledFile, type InstallSteps, installGuide } from './install-guide.ts';
export { installerText } from './installer.ts';
export { type Kit, kitReadme, updateKitReadme } from './kit.ts';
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
} from './kit-lines.ts';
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
} from './kubernetes.ts';
export { type MemberUnit, memberUnit } from './member-unit.ts';
export { renderDashboard } from './monitoring/dashboard.ts';
export {
  alertRules,
  type MonitoredCluster,
  monitoringFileHeader,
  monitoringFiles,
  prometheusConfiguration,
} from './monitoring/prometheus.ts';
export type { PodFields } from './pod-fields.ts';
export { portalUnit } from './portal-unit.ts';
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
} from './quoting.ts';
export { completionScripts, completionSubcommand, shells } from './shell-completion.ts';
export { statefulSetManifests, statefulSetSecret } from './statefulset.ts';
export { type Directives, directiveValues, isSingleUnitLine, type UnitDirectives } from './unit-directives.ts';
export type { ServiceAccount } from './unit-parts.ts';
export { accessJobUnits, hostUpkeepUnits, type UpkeepUnits, upkeepUnits } from './upkeep-units.ts';
