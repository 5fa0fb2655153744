import { basename } from 'node:path';
import {
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Pair,
  parseDocument,
  type Scalar,
} from 'yaml';
import { flagNames, flags, isFlagName } from '../flags/flags.ts';
import { findReplacementFlag, isBooleanFlag } from '../flags/renamed.ts';
import { addFinding, closestName, type FlagFinding } from '../flags/texts.ts';

/** A setting in a config file. `flag` is a flag of any etcd version. */
interface FileSetting {
  readonly flag: string;
  readonly text: string;
  /** `etcd.conf.yml:12: heartbeat-interval`. */
  readonly source: string;
}

/** The contents of a `--config-file`. */
export interface ConfigFile {
  readonly path: string;
  readonly settings: readonly FileSetting[];
  readonly findings: readonly FlagFinding[];
  readonly warnings: readonly string[];
}

/**
 * Reads etcd's configuration file: a YAML map of flags, with separate sections for TLS.
 *
 * etcd ignores unknown keys. Here they cause a warning. Unknown keys inside a section, and unknown sections, are
 * refused, because a misspelt `client-cert-auth` would disable authentication.
 */
export function readYamlSettings(path: string, text: string): ConfigFile {
  const reading = new Reading(path, text);
  reading.read();
  return reading;
}

class Reading implements ConfigFile {
  readonly path: string;
  readonly settings: FileSetting[] = [];
  readonly findings: FlagFinding[] = [];
  readonly warnings: string[] = [];
  readonly #lines = new LineCounter();
  readonly #document: Document;

  constructor(path: string, text: string) {
    this.path = path;
    this.#document = parseDocument(text, { lineCounter: this.#lines, prettyErrors: false, logLevel: 'error' });
  }

  read(): void {
    for (const { message, pos } of this.#document.errors) this.#addFinding(pos[0], '', `is not YAML: ${message}`);
    if (this.findings.length > 0) return;
    const root = this.#resolved(this.#document.contents);
    if (root === null || (isScalar(root) && root.value === null)) return;
    if (isMap(root)) for (const pair of root.items) this.#readTop(pair);
    else this.#addFinding(0, '', 'is not a map of settings');
  }

  #readTop({ key, value }: Pair): void {
    const { name, at } = keyOf(key);
    const node = this.#resolved(value);
    const section = Object.hasOwn(yamlSections, name) ? yamlSections[name] : undefined;
    if (section !== undefined) this.#readSection(name, section, node, at);
    else if (isFlagName(name) || findReplacementFlag(name) !== undefined) this.#set(name, name, node, at);
    else if (isMap(node)) this.#addFinding(at, name, 'is not a known section', meant(name, Object.keys(yamlSections)));
    else
      this.warnings.push(
        `${this.#lineOf(at)}: ${name} is not a known setting and is ignored, as by etcd${guess(name, flagNames)}`,
      );
  }

  #readSection(name: string, section: YamlSection, node: unknown, at: number): void {
    if (isScalar(node) && node.value === null) return;
    if (!isMap(node)) {
      this.#addFinding(at, name, 'is not a map of settings');
      return;
    }
    for (const { key, value } of node.items) {
      const inner = keyOf(key);
      const flag = Object.hasOwn(section, inner.name) ? section[inner.name] : undefined;
      const path = `${name}.${inner.name}`;
      if (flag === undefined)
        this.#addFinding(inner.at, path, 'is not a known setting', meant(inner.name, Object.keys(section)));
      else if (flag !== withoutMeaning) this.#set(flag, path, this.#resolved(value), inner.at);
    }
  }

  #set(flag: string, name: string, node: unknown, at: number): void {
    const text = this.#textOf(flag, node);
    if (text === undefined) this.#addFinding(at, name, 'is neither a value nor a list of values');
    else if (text !== '') this.settings.push({ flag, text, source: `${this.#lineOf(at)}: ${name}` });
  }

  #textOf(flag: string, node: unknown): string | undefined {
    if (isScalar(node)) return scalarText(flag, node);
    if (!isSeq(node)) return node === null ? '' : undefined;
    const texts = node.items.map((item) => {
      const resolved = this.#resolved(item);
      return isScalar(resolved) ? scalarText(flag, resolved) : undefined;
    });
    return texts.includes(undefined) ? undefined : texts.join(',');
  }

  #resolved(node: unknown): unknown {
    return isAlias(node) ? node.resolve(this.#document) : node;
  }

  #lineOf(at: number): string {
    return `${basename(this.path)}:${Math.max(this.#lines.linePos(at).line, 1)}`;
  }

  #addFinding(at: number, name: string, what: string, hint?: string): void {
    const flag = name === '' ? this.#lineOf(at) : `${this.#lineOf(at)}: ${name}`;
    addFinding(this.findings, flag, `${flag} ${what}`, hint);
  }
}

function keyOf(key: unknown): { readonly name: string; readonly at: number } {
  return isScalar(key) ? { name: String(key.value), at: key.range?.[0] ?? 0 } : { name: '?', at: 0 };
}

/** Uses the original text, so that names such as 0123 or 1e3 stay unchanged. */
function scalarText(flag: string, { value, source }: Scalar): string {
  if (value === null) return '';
  const text = typeof value === 'string' ? value : (source ?? String(value));
  // Numbers are nanoseconds, as in etcd. Go's duration strings are accepted as well, which etcd's file format does not
  // support.
  if (isFlagName(flag) && flags[flag].placeholder === 'DURATION' && /^\d+$/.test(text)) return `${text}ns`;
  // Booleans of YAML 1.1, which etcd uses.
  if (isBooleanFlag(flag) && /^(yes|on)$/i.test(text)) return 'true';
  return isBooleanFlag(flag) && /^(no|off)$/i.test(text) ? 'false' : text;
}

function meant(name: string, names: readonly string[]): string | undefined {
  const other = closestName(name, names);
  return other === undefined ? `known names: ${names.join(', ')}` : `did you mean ${other}?`;
}

function guess(name: string, names: readonly string[]): string {
  const other = closestName(name, names);
  return other === undefined ? '' : ` (did you mean ${other}?)`;
}

/** The keys of a section, with the corresponding flags. */
export type YamlSection = Readonly<Record<string, string>>;

/** For keys that etcd accepts and that need no flag. */
const withoutMeaning = '';

const clientTls: YamlSection = {
  'cert-file': 'cert-file',
  'key-file': 'key-file',
  'client-cert-auth': 'client-cert-auth',
  'trusted-ca-file': 'trusted-ca-file',
  'auto-tls': 'auto-tls',
  'client-cert-file': 'client-cert-file',
  'client-key-file': 'client-key-file',
  'crl-file': 'client-crl-file',
  'allowed-cn': 'client-cert-allowed-cn',
  'allowed-hostname': 'client-cert-allowed-hostname',
  // Clients may always connect from any address.
  'skip-client-san-verification': withoutMeaning,
};

const peerTls: YamlSection = {
  'cert-file': 'peer-cert-file',
  'key-file': 'peer-key-file',
  'client-cert-auth': 'peer-client-cert-auth',
  'trusted-ca-file': 'peer-trusted-ca-file',
  'auto-tls': 'peer-auto-tls',
  'client-cert-file': 'peer-client-cert-file',
  'client-key-file': 'peer-client-key-file',
  'crl-file': 'peer-crl-file',
  'allowed-cn': 'peer-cert-allowed-cn',
  'allowed-hostname': 'peer-cert-allowed-hostname',
  'skip-client-san-verification': 'peer-skip-client-san-verification',
};

/** The sections of etcd's config file. They also accept `crl-file`, which etcd has only as a flag. */
export const yamlSections: Readonly<Record<string, YamlSection>> = {
  'client-transport-security': clientTls,
  'peer-transport-security': peerTls,
  'socket-options': { 'reuse-port': 'socket-reuse-port', 'reuse-address': 'socket-reuse-address' },
  'discovery-config': { token: 'discovery-token', endpoints: 'discovery-endpoints' },
};
