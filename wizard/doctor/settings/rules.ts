import type { EtcdRelease } from '../../engine/etcd.js';
import { isLoopback, isUnspecified } from '../../plan/address.js';
import { type DoctorFinding, error, note, warning } from '../finding.js';
import { hostOf, isFrom, isOn, prefixes, type Rule, urlsOf } from './read.js';

/** The flags for listening and advertised URLs. */
const ports = [
  { prefix: '', listen: 'listen-client-urls', advertise: 'advertise-client-urls' },
  { prefix: 'peer-', listen: 'listen-peer-urls', advertise: 'initial-advertise-peer-urls' },
] as const;

const deadAddresses: Rule = ({ settings, where }) => {
  const members = urlsOf(settings.get('initial-cluster'));
  const isAlone = members.every((member) => isLoopback(hostOf(member.replace(/^[^=]*=/, ''))));
  return ports.flatMap(({ advertise }) =>
    urlsOf(settings.get(advertise))
      .filter((url) => isUnspecified(hostOf(url)) || (!isAlone && isLoopback(hostOf(url))))
      .map((url) =>
        error(
          'dead-address',
          where,
          `--${advertise}=${url}`,
          'use an address that other hosts can reach and that its certificate contains; 0.0.0.0 is for --listen-… only',
        ),
      ),
  );
};

const plainUrls: Rule = ({ settings, where }) =>
  ports.flatMap(({ prefix, listen, advertise }) => {
    const plain = [listen, advertise].flatMap((flag) =>
      urlsOf(settings.get(flag))
        .filter((url) => url.startsWith('http:'))
        .map((url) => ({ flag, url })),
    );
    const certificate = `${prefix}cert-file`;
    if (settings.has(certificate))
      return plain.map(({ flag, url }) =>
        error('plain-url', where, `--${flag}=${url} together with --${certificate}`, `use https:// in --${flag}`),
      );
    const [open] = plain.filter(({ url }) => !isLoopback(hostOf(url)));
    if (open === undefined) return [];
    const what = `--${open.flag}=${open.url} without --${certificate}`;
    return [error('without-tls', where, what)];
  });

const metrics: Rule = ({ settings, where }) =>
  urlsOf(settings.get('listen-metrics-urls'))
    .filter((url) => url.startsWith('https:'))
    .map((url) => warning('metrics-guarded', where, `--listen-metrics-urls=${url}`));

const discovery: Rule = ({ settings, where }) => {
  const domain = settings.get('discovery-srv');
  if (domain === undefined) return [];
  const hint = `add ${domain} to the names of all server and peer certificates`;
  return [warning('srv-name', where, `--discovery-srv=${domain}`, hint)];
};

export const addressRules: readonly Rule[] = [deadAddresses, plainUrls, metrics, discovery];

const clientAuth: Rule = ({ settings, where }) =>
  prefixes.flatMap((prefix) => {
    const demands = isOn(settings.get(`${prefix}client-cert-auth`));
    const both = `set both --${prefix}client-cert-auth and --${prefix}trusted-ca-file`;
    const found: DoctorFinding[] = [];
    if (demands && !settings.has(`${prefix}trusted-ca-file`))
      found.push(
        error('authority-missing', where, `--${prefix}client-cert-auth without --${prefix}trusted-ca-file`, both),
      );
    if (settings.has(`${prefix}cert-file`) && !demands)
      found.push(error('client-auth-missing', where, `--${prefix}cert-file without --${prefix}client-cert-auth`, both));
    return found;
  });

const peers: Rule = ({ settings, where }) => {
  const several = urlsOf(settings.get('initial-cluster')).length > 1;
  if (!several || !settings.has('cert-file') || settings.has('peer-cert-file')) return [];
  return [error('peers-bare', where, 'certificates for clients, but none for peers')];
};

const allowed: Rule = ({ settings, where }) =>
  ['client', 'peer']
    .map((side) => [`${side}-cert-allowed-cn`, `${side}-cert-allowed-hostname`])
    .filter((names) => names.every((name) => settings.has(name)))
    .map((names) => error('flags-exclude', where, `--${names.join(' and --')}`));

const gateway: Rule = ({ settings, where }) =>
  settings.has('client-cert-allowed-hostname')
    ? [warning('gateway-refused', where, '--client-cert-allowed-hostname')]
    : [];

const selfMade: Rule = ({ settings, where }) =>
  prefixes
    .map((prefix) => `${prefix}auto-tls`)
    .filter((flag) => isOn(settings.get(flag)))
    .map((flag) => error('auto-tls', where, `--${flag}`));

const suites: Rule = ({ settings, where }) => {
  const named = settings.get('cipher-suites')?.split(',') ?? [];
  const isNew = (suite: string): boolean => /^TLS_(AES|CHACHA20)_/.test(suite);
  if (named.length === 0 || !named.every(isNew)) return [];
  return [error('suites-tls13', where, `--cipher-suites=${named.join(',')}`)];
};

export const certificateRules: readonly Rule[] = [clientAuth, peers, allowed, gateway, selfMade, suites];

interface Gone {
  /** As `flag=value`. */
  readonly flag: RegExp;
  readonly since: EtcdRelease;
  /** What to do instead. */
  readonly instead: string;
}

/** The first match counts. */
const gone: readonly Gone[] = [
  { flag: /^debug=/, since: [3, 5], instead: 'use --log-level=debug' },
  { flag: /^log-package-levels=/, since: [3, 5], instead: 'use --log-level' },
  { flag: /^log-output=/, since: [3, 5], instead: 'use --log-outputs' },
  { flag: /^logger=capnslog$/, since: [3, 5], instead: 'use --logger=zap' },
  { flag: /^(enable-v2|experimental-enable-v2v3)=/, since: [3, 6], instead: 'only the v3 API is left' },
  { flag: /^proxy(-\w+)*=/, since: [3, 6], instead: 'use etcd grpc-proxy or etcd gateway' },
  { flag: /^discovery(-fallback|-proxy)?=/, since: [3, 7], instead: 'use --initial-cluster' },
  { flag: /^experimental-/, since: [3, 7], instead: 'use the flag without experimental-, or a feature gate' },
  { flag: /^max-snapshots=/, since: [3, 8], instead: 'there is no replacement' },
];

const goneFlags: Rule = ({ settings, where, etcd }) =>
  [...settings].flatMap(([flag, value]) => {
    const found = gone.find((each) => each.flag.test(`${flag}=${value}`));
    return found === undefined ? [] : [goneFlag(`--${flag}`, found, where, etcd)];
  });

function goneFlag(flag: string, { since, instead }: Gone, where: string, etcd: EtcdRelease | undefined): DoctorFinding {
  const hint = `removed in etcd ${since.join('.')}: ${instead}`;
  if (etcd !== undefined && isFrom(etcd, since))
    return error('flag-gone', where, `${flag} does not exist in etcd ${etcd.join('.')}`, hint);
  const isNear = etcd === undefined || isFrom([etcd[0], etcd[1] + 1], since);
  return (isNear ? warning : note)('flag-deprecated', where, flag, hint);
}

const kubeadm: Rule = ({ text, where }) =>
  /kubeadm\s+init\b[^\n]*--etcd-(servers|cafile|certfile|keyfile)/.test(text.replace(/\\\n/g, ' '))
    ? [error('flag-unknown', where, 'kubeadm init --etcd-…')]
    : [];

const placeholders: Rule = ({ text, where }) =>
  [...new Set(text.match(/<[A-Z][A-Z0-9_ -]+>|\bYOUR[-_][A-Z0-9_-]+|\$\{[A-Z_]+\}(?=:\d)/g) ?? [])].map((found) =>
    error('placeholder', where, `placeholder ${found}`),
  );

export const flagRules: readonly Rule[] = [goneFlags, kubeadm, placeholders];

// Checks the syntax of systemd units. systemd ignores a wrong line, and starts etcd without it.

const hasOpenQuote = (line: string): boolean => (line.replace(/\\./g, '').match(/"/g) ?? []).length % 2 === 1;

export const unitRule: Rule = ({ text, where }) => {
  if (!/^\[Service\]/m.test(text)) return [];
  const found: DoctorFinding[] = [];
  for (const [at, line] of text.split('\n').entries()) {
    const say = (what: string, hint: string): void =>
      void found.push(error('unit-syntax', where, `line ${at + 1}: ${what}`, hint));
    if (/^Environment=/.test(line) && hasOpenQuote(line))
      say('a quote is not closed', 'add a " at the end of the line');
    if (/\\\\\s*$/.test(line)) say('it ends with two backslashes, so the command ends there', 'use one backslash');
  }
  return found;
};
