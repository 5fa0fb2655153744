import { isIP } from 'node:net';
import { type Address, isUnspecified } from '../../address.ts';
import { initialCluster } from '../flags/flags.ts';
import {
  addFinding,
  type FlagFinding,
  parseAutoCompaction,
  parseLogRotation,
  parseOrAddFinding,
} from '../flags/texts.ts';
import type { ParsedFlags } from '../sources/values.ts';
import { checkTls } from './tls.ts';

/** Validates combinations of flags. Adds findings (errors) and warnings. */
export function checkFlags(read: ParsedFlags): void {
  checkName(read);
  read.findings.push(...checkRaftTimes(read.values['heartbeat-interval'], read.values['election-timeout']));
  checkListening(read);
  checkUnwise(read);
  checkUpkeep(read);
  checkLog(read);
  checkInitialCluster(read);
  checkTls(read);
}

/** Checks only the flags that identify the member in its cluster. */
export function checkDataFlags(read: ParsedFlags): void {
  checkName(read);
  checkInitialCluster(read);
}

function checkName({ values, findings }: ParsedFlags): void {
  if (/^[^\s,=/]+$/.test(values.name)) return;
  addFinding(findings, '--name', `--name "${values.name}" must be one word without "," "=" and "/"`);
}

const maxElectionMs = 50_000;

/** Both times are in milliseconds. */
export function checkRaftTimes(heartbeat: number, election: number): readonly FlagFinding[] {
  const findings: FlagFinding[] = [];
  const flag = '--election-timeout';
  if (heartbeat === 0) {
    addFinding(findings, '--heartbeat-interval', '--heartbeat-interval must be >0 (set to 0ms)');
  }
  if (election > maxElectionMs) {
    addFinding(findings, flag, `${flag}[${election}ms] is too long, and should be set less than ${maxElectionMs}ms`);
  }
  if (election === 0) addFinding(findings, flag, `${flag} must be >0 (set to 0ms)`);
  else if (election < 5 * heartbeat) {
    const message = `${flag}[${election}ms] should be at least as 5 times as --heartbeat-interval[${heartbeat}ms]`;
    addFinding(findings, flag, message, `set ${flag}=${10 * heartbeat}`);
  }
  return findings;
}

const listenFlags = [
  'listen-peer-urls',
  'listen-client-urls',
  'listen-client-http-urls',
  'listen-metrics-urls',
] as const;

function checkListening({ values, given, fromFile, findings }: ParsedFlags): void {
  for (const flag of listenFlags) {
    for (const { host, text } of values[flag]) {
      if (isIP(host) !== 0 || host === 'localhost') continue;
      const hint = 'use an address of this machine, or 0.0.0.0 for all';
      addFinding(findings, `--${flag}`, `--${flag}: expected IP in URL for binding (${text})`, hint);
    }
  }
  const listened = listenFlags.flatMap((flag) => values[flag]).filter(({ port }) => port !== 0);
  for (const hostPort of repeated(listened.map(({ host, port }) => `${host}:${port}`))) {
    const hint = 'every listen URL needs its own port, including those for peers';
    addFinding(findings, '--listen-client-urls', `${hostPort} is used by two listen URLs`, hint);
  }
  // As in etcd, --advertise-client-urls is required only on the command line. A config file may omit it.
  if (fromFile || !given.has('listen-client-urls') || given.has('advertise-client-urls')) return;
  const flag = '--advertise-client-urls';
  const message = `${flag} is required when --listen-client-urls is set explicitly`;
  addFinding(findings, flag, message, 'specify the URL at which clients reach this member');
}

const recommendedBytes = 10 * 1024 ** 2;

/** Warns of questionable values. As in etcd, they are not errors: many single-member setups advertise 0.0.0.0. */
function checkUnwise({ values, warnings }: ParsedFlags): void {
  const requestBytes = values['max-request-bytes'];
  if (requestBytes > recommendedBytes) {
    warnings.push(`--max-request-bytes ${requestBytes} exceeds the recommended ${recommendedBytes}`);
  }
  for (const flag of ['initial-advertise-peer-urls', 'advertise-client-urls'] as const) {
    const unspecified = values[flag].filter(({ host }) => isUnspecified(host));
    for (const { text } of unspecified) warnings.push(`--${flag}: other machines cannot connect to ${text}`);
  }
}

function checkUpkeep({ values, findings }: ParsedFlags): void {
  const { 'auto-compaction-mode': mode, 'auto-compaction-retention': retention, 'feature-gates': gates } = values;
  parseOrAddFinding(findings, '--auto-compaction-retention', () => parseAutoCompaction(mode, retention), undefined);
  if (gates.LeaseCheckpointPersist && !gates.LeaseCheckpoint) {
    const message = 'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint';
    addFinding(findings, '--feature-gates', message);
  }
}

const standardOutputs: readonly string[] = ['default', 'stderr', 'stdout', 'systemd/journal'];

function checkLog({ values, findings }: ParsedFlags): void {
  if (!values['enable-log-rotation']) return;
  const rotation = values['log-rotation-config-json'];
  parseOrAddFinding(findings, '--log-rotation-config-json', () => parseLogRotation(rotation), undefined);
  const [output = '', ...more] = values['log-outputs'];
  if (more.length === 0 && output !== '' && !standardOutputs.includes(output)) return;
  const message = '--log-outputs requires a single file path when --log-rotate-config-json is defined';
  addFinding(findings, '--log-outputs', message);
}

/** Checks that `--initial-cluster` contains this member with its advertised URLs, and no URL twice. */
function checkInitialCluster({ values, findings }: ParsedFlags): void {
  const flag = '--initial-cluster';
  const all = initialCluster(values);
  const own = all.find(({ name }) => name === values.name);
  for (const url of repeated(all.flatMap(({ urls }) => texts(urls)))) {
    addFinding(findings, flag, `${flag}: ${url} is listed twice`);
  }
  if (own === undefined) {
    const message = `couldn't find local name "${values.name}" in the initial cluster configuration`;
    addFinding(findings, flag, message, `--name must be one of ${all.map(({ name }) => name).join(', ')}`);
    return;
  }
  // A joining member's peer URLs are compared with those in the cluster instead.
  if (values['initial-cluster-state'] === 'existing') return;
  const advertising = '--initial-advertise-peer-urls';
  const listed = texts(own.urls);
  const advertised = texts(values['initial-advertise-peer-urls']);
  const named = (urls: readonly string[]) => urls.map((url) => `${own.name}=${url}`);
  const unadvertised = named(listed.filter((url) => !advertised.includes(url)));
  const unlisted = named(advertised.filter((url) => !listed.includes(url)));
  const hint = 'both must list the same URLs for this member';
  if (unadvertised.length > 0) {
    addFinding(findings, flag, `${flag} has ${unadvertised} but missing from ${advertising}=${advertised}`, hint);
  }
  if (unlisted.length > 0) {
    addFinding(findings, advertising, `${advertising} has ${unlisted} but missing from ${flag}=${named(listed)}`, hint);
  }
}

const texts = (urls: readonly Address[]): readonly string[] => urls.map(({ text }) => text);
const repeated = (all: readonly string[]) => new Set(all.filter((one, at) => all.indexOf(one) !== at));
