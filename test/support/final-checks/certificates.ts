// Compares DIR's certificates with its plan. The rules are those of docs/reference/plan-file.md, and no code of the
// product is used.

import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { isIPv6, SocketAddress } from 'node:net';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';

interface Member {
  readonly name: string;
  readonly host: string;
  readonly peerHost?: string;
  readonly listen?: string;
  readonly addresses?: readonly string[];
  readonly keyType?: string;
}

/** The plan as it is written, without defaults. */
interface Plan {
  readonly cluster?: { readonly engine?: string; readonly run?: string };
  readonly members?: readonly Member[];
  readonly pki?: { readonly keyType?: string; readonly peerDomain?: string };
  readonly access?: {
    readonly users?: readonly { readonly name: string; readonly key?: string; readonly keyType?: string }[];
  };
  readonly portal?: { readonly host: string; readonly member?: string; readonly certificate?: string };
}

interface Expectation {
  /** Relative to DIR. */
  readonly path: string;
  readonly commonName?: string;
  /** Undefined for the plan's default. */
  readonly keyType?: string | undefined;
  readonly names: readonly string[];
  /** Further names, which may be missing if the CA has name constraints. */
  readonly impliedNames?: readonly string[];
}

const peerName = 'peer.quorate.internal';

const memberFolder = (name: string): string => `members/${name}/etc/quorate`;

/** `demo-0.demo.default.svc` is also reached through its service, `demo.default.svc`. */
function podNames(host: string): string[] {
  const [, cluster = '', namespace = ''] = host.split('.');
  const service = `${cluster}.${namespace}`;
  return [`${host}.cluster.local`, cluster, service, `${service}.svc`, `${service}.svc.cluster.local`];
}

function expectedOfMember({ cluster, pki }: Plan, member: Member): Expectation[] {
  const { name, host, peerHost = host, listen = host, addresses = [], keyType } = member;
  const names = [host, listen, ...addresses].filter((address) => !['0.0.0.0', '::'].includes(address));
  const impliedNames = [name, 'localhost', '127.0.0.1', '::1'];
  const isEtcd = cluster?.engine === 'etcd';
  const requiredPeerName = pki?.peerDomain === undefined ? peerName : `${peerName}.${pki.peerDomain}`;
  const common = { commonName: name, keyType };
  return [
    {
      ...common,
      path: `${memberFolder(name)}/server.crt`,
      names,
      impliedNames: [...impliedNames, ...(cluster?.run === 'statefulset' ? podNames(host) : [])],
    },
    {
      ...common,
      path: `${memberFolder(name)}/peer.crt`,
      names: [...names.filter((each) => !each.startsWith('*')), peerHost, ...(isEtcd ? [requiredPeerName] : [])],
      impliedNames: [...impliedNames, ...(isEtcd ? [peerName] : [])],
    },
  ];
}

function expectedOfUsers({ access }: Plan): Expectation[] {
  const declared = access?.users ?? [];
  const users = declared.some(({ name }) => name === 'root') ? declared : [{ name: 'root' }, ...declared];
  return users
    .filter(({ key }) => key === undefined)
    .map(({ name, keyType }) => ({ path: `users/${name}/${name}.crt`, commonName: name, keyType, names: [] }));
}

function expectedOfPortal({ portal }: Plan): Expectation[] {
  if (portal === undefined || portal.certificate !== undefined) return [];
  const folder = portal.member === undefined ? 'portal' : `${memberFolder(portal.member)}/portal`;
  return [{ path: `${folder}/server.crt`, names: [portal.host] }];
}

const curves: Readonly<Record<string, string>> = { prime256v1: 'p256', secp384r1: 'p384' };

function keyTypeOf({ publicKey }: X509Certificate): string {
  const { namedCurve, modulusLength } = publicKey.asymmetricKeyDetails ?? {};
  if (namedCurve !== undefined) return `ecdsa-${curves[namedCurve]}`;
  return modulusLength === undefined ? `${publicKey.asymmetricKeyType}` : `rsa-${modulusLength}`;
}

const canonical = (name: string): string =>
  isIPv6(name) ? new SocketAddress({ address: name, family: 'ipv6' }).address : name.toLowerCase();

const namesOf = ({ subjectAltName }: X509Certificate): string[] =>
  subjectAltName?.split(', ').map((entry) => canonical(entry.replace(/^(DNS|IP Address):/, ''))) ?? [];

/** 2.5.29.30 in DER. */
const nameConstraintsId = Buffer.from('0603551d1e', 'hex');

/** Members trust only the signing CA, so the constraints of a root show only in the CA's own chain. */
function hasNameConstraints(dir: string, file: string): boolean {
  const chain = [file, join(dirname(file), 'ca.crt'), join(dir, 'pki/ca.crt')]
    .filter(existsSync)
    .map((path) => readFileSync(path, 'utf8'));
  const blocks = chain.join('').match(/(?<=BEGIN CERTIFICATE-----)[^-]+/g) ?? [];
  return blocks.some((block) => Buffer.from(block, 'base64').includes(nameConstraintsId));
}

function compare(dir: string, file: string, expected: Expectation): string[] {
  const { commonName, keyType, names, impliedNames = [] } = expected;
  const certificate = new X509Certificate(readFileSync(file));
  const actual = { keyType: keyTypeOf(certificate), commonName: certificate.toLegacyObject().subject.CN };
  const actualNames = namesOf(certificate);
  const allowed = [...names, ...impliedNames].map(canonical);
  const required = new Set(hasNameConstraints(dir, file) ? names.map(canonical) : allowed);
  return [
    ...((keyType ?? actual.keyType) === actual.keyType ? [] : [`has the key type ${actual.keyType}, not ${keyType}`]),
    ...((commonName ?? actual.commonName) === actual.commonName ? [] : [`has the common name ${actual.commonName}`]),
    ...[...required].filter((name) => !actualNames.includes(name)).map((name) => `lacks the name ${name}`),
    ...actualNames.filter((name) => !allowed.includes(name)).map((name) => `has the unplanned name ${name}`),
  ];
}

/** A plan without `pki.keyType` keeps the type that DIR began with, which root's kit shows. */
function defaultKeyTypeOf(dir: string, { pki }: Plan): string | undefined {
  const root = join(dir, 'users/root/root.crt');
  return pki?.keyType ?? (existsSync(root) ? keyTypeOf(new X509Certificate(readFileSync(root))) : undefined);
}

/** Leaves missing certificates to `doctor`, because adopted members and users have none in DIR. */
export function findWrongCertificates(dir: string): string[] {
  // With this schema every value is a string, also a name such as 007.
  const plan: Plan = parse(readFileSync(join(dir, 'quorate.yaml'), 'utf8'), { schema: 'failsafe' });
  const defaultKeyType = defaultKeyTypeOf(dir, plan);
  const expectations = [
    ...(plan.members ?? []).flatMap((member) => expectedOfMember(plan, member)),
    ...expectedOfUsers(plan),
    ...expectedOfPortal(plan),
  ];
  return expectations
    .filter(({ path }) => existsSync(join(dir, path)))
    .flatMap((expected) => {
      const faults = compare(dir, join(dir, expected.path), {
        ...expected,
        keyType: expected.keyType ?? defaultKeyType,
      });
      return faults.map((fault) => `${expected.path} ${fault}`);
    });
}
