import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Certificate,
  certificateKeyType,
  isKeyPair,
  isSignedBy,
  listFolder,
  parseCertificate,
  pathExists,
  readCertificate,
  readText,
  readTextIfPresent,
  writeOutputFiles,
} from '#pki';
import {
  alertRules,
  type MonitoredCluster,
  monitoringFileHeader,
  monitoringFiles,
  prometheusConfiguration,
  renderDashboard,
} from '#templates';
import type { ExportedFile } from '../../certificates/export/formats.ts';
import { refuseProtected, writeExport } from '../../certificates/export/write.ts';
import { issueAdHocCertificate } from '../../certificates/issue-one.ts';
import { type ManagedCertificate, readManagedCertificates } from '../../certificates/managed.ts';
import { renewManagedCertificates } from '../../certificates/renew.ts';
import { parseIssueArguments } from '../../certificates/single-request.ts';
import { openDirAuthority } from '../../dir/authority.ts';
import { readKnownChains } from '../../dir/authority-history.ts';
import { issuedFolder, kitFiles } from '../../dir/layout.ts';
import { withDirOwnership } from '../../dir/ownership.ts';
import { refuseGitPaths } from '../../dir/secret-outputs.ts';
import type { Session } from '../../dir/session.ts';
import { commonLayout } from '../../members/runtime/host-layout.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import { urlHost } from '../../plan/address.ts';
import { backupSettings, clientUrl, hasHostUpkeep, type Plan, portalUrl, rootUserAndRole } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command, renderHint, withDir } from '../../util/errors/hints.ts';
import { startPortalHint } from './services.ts';

// Files for Prometheus and Grafana.

const profile = 'metrics-client';
/** The path in DIR of Prometheus' certificate and key, without `.crt` or `.key`. */
const certificateName = join(issuedFolder(profile), 'metrics');

/** The port of Prometheus' node exporter. */
const nodePort = 9100;

interface MonitoringOptions extends Pick<Session, 'dir' | 'dirState' | 'passphrases' | 'now' | 'signal'> {
  /** The output folder, as an absolute path outside DIR. */
  readonly folder: string;
}

/**
 * Writes the files that Prometheus and Grafana need, including a client certificate that each run renews.
 * @returns The paths, and when the certificate expires.
 */
export async function writeMonitoringFiles(
  plan: Plan,
  options: MonitoringOptions,
): Promise<{ readonly files: readonly string[]; readonly notAfter: Date }> {
  const { dir, folder } = options;
  await refuseOthers(folder, plan);
  await refuseProtected(join(folder, monitoringFiles.configuration), dir);
  const isNewFolder = !(await pathExists(folder));
  if (!isNewFolder) await refuseGitPaths([join(folder, monitoringFiles.key)]);
  const { notAfter } = await freshCertificate(options, plan);
  const files = await filesFor(monitoredOf(plan, dir, notAfter), dir);
  const write = async (): Promise<readonly string[]> => {
    if (await hasSupersededKey(folder, dir)) await rm(join(folder, monitoringFiles.key));
    // The other files may belong in git.
    const ignore = { path: join(folder, '.gitignore'), content: `/${monitoringFiles.key}\n`, secret: false };
    if (isNewFolder) await writeOutputFiles([ignore], { replace: false });
    return writeExport(files, { out: folder, single: false, force: true, dir });
  };
  return { files: await withDirOwnership(folder, write), notAfter };
}

/**
 * Whether the folder has a key that an earlier run wrote, and that DIR has replaced since. No other key is overwritten.
 */
async function hasSupersededKey(folder: string, dir: string): Promise<boolean> {
  const key = await readTextIfPresent(join(folder, monitoringFiles.key));
  const pem = await readTextIfPresent(join(folder, monitoringFiles.certificate));
  if (key === undefined || pem === undefined || !isKeyPair(pem, key)) return false;
  if (key === (await readText(join(dir, `${certificateName}.key`)))) return false;
  const own = await readCertificate(join(dir, `${certificateName}.crt`));
  if (parseCertificate(pem, folder).commonName !== own.commonName) return false;
  return (await readKnownChains(dir)).some(({ certificate }) => isSignedBy({ pem }, certificate));
}

/** Allows files to be overwritten only if an earlier run wrote the Prometheus configuration beside them. */
async function refuseOthers(folder: string, { cluster }: Plan): Promise<void> {
  const configuration = await readTextIfPresent(join(folder, monitoringFiles.configuration));
  if (configuration?.startsWith(monitoringFileHeader) === true) return;
  const names = await listFolder(folder);
  const others = Object.values(monitoringFiles).filter((name) => names.includes(name));
  if (others.length === 0) return;
  const hint = `choose a folder of its own: ${command('monitoring', join(folder, cluster.name))}`;
  const what = `${folder} has other files with the names ${others.join(', ')}`;
  throw new WizardError('files-refused', what, { folder, others, hint });
}

/** Whether the plan asks for another key type. Only then does a renewal replace the key. */
const hasOtherKeyType = ({ artifact, certificate }: ManagedCertificate): boolean =>
  artifact.kind === 'key-pair' && certificate !== undefined && certificateKeyType(certificate) !== artifact.keyType;

/**
 * Issues or renews the certificate with which Prometheus reads metrics. Every run renews it, so that the same command
 * fixes both an approaching expiry and a replaced CA.
 */
async function freshCertificate(options: MonitoringOptions, plan: Plan): Promise<Certificate> {
  const { dir, dirState, now } = options;
  const find = async (): Promise<ManagedCertificate | undefined> =>
    (await readManagedCertificates(plan, dirState, now())).find(
      ({ artifact }) => artifact.path === `${certificateName}.crt`,
    );
  const held = await find();
  if (held === undefined) await issue(options, plan);
  else
    await renewManagedCertificates({
      ...options,
      held: [held],
      days: undefined,
      newKey: hasOtherKeyType(held),
      progress: () => {},
    });
  const { certificate } = (await find()) ?? {};
  if (certificate !== undefined) return certificate;
  throw new WizardError('files-refused', `${join(dir, certificateName)}.crt can't be read`, {});
}

async function issue(options: MonitoringOptions, plan: Plan): Promise<void> {
  const { dir, now } = options;
  const request = parseIssueArguments({ profile }, plan);
  const authority = await openDirAuthority(options);
  await withDirOwnership(dir, () =>
    issueAdHocCertificate({ authority, request, folder: join(dir, issuedFolder(profile)), now: now() }).finally(() =>
      authority.close(),
    ),
  );
}

function monitoredOf(plan: Plan, dir: string, accessEnds: Date): MonitoredCluster {
  const { cluster, members, portal } = plan;
  const { layout, texts } = runtimeFor(plan);
  const { machines } = layout;
  return {
    cluster: cluster.name,
    members: members.map((member) => ({ name: member.name, target: clientUrl(member).replace('https://', '') })),
    nodes: [...new Set(machines)].map((host) => `${urlHost(host)}:${nodePort}`),
    dir,
    start: withDir(dir, () => texts.restartMember()),
    backupEveryHours: backupSettings(plan).everyHours,
    ...(hasHostUpkeep(plan) && { hostUpkeepUnit: `${commonLayout(plan).prefix}-upkeep` }),
    accessEnds,
    ...(portal && {
      portal: {
        url: portalUrl(portal),
        usesClusterCa: (portal.certificate ?? portal.url) === undefined,
        start: withDir(dir, () => renderHint(startPortalHint(plan, dir))),
      },
    }),
  };
}

async function filesFor(monitored: MonitoredCluster, dir: string): Promise<readonly ExportedFile[]> {
  const { configuration, rules, dashboard: page, ca, certificate, key } = monitoringFiles;
  const copy = (path: string): Promise<string> => readText(join(dir, path));
  const contents = {
    [configuration]: prometheusConfiguration(monitored),
    [rules]: alertRules(monitored),
    [page]: renderDashboard(monitored),
    [ca]: await copy(kitFiles(rootUserAndRole).ca),
    [certificate]: await copy(`${certificateName}.crt`),
    [key]: await copy(`${certificateName}.key`),
  };
  return Object.entries(contents).map(([name, content]) => ({ name, content, secret: name === key }));
}
