// Parses and normalises subject alternative names, or returns every reason why a text is not one (RFC 5280 4.2.1.6).
import { isIPv6 } from 'node:net';
import { domainToASCII } from 'node:url';

/** A normalised subject alternative name: different texts for the same name give the same value. */
export type SubjectName =
  | { readonly kind: 'dns'; readonly value: string }
  | { readonly kind: 'ip'; readonly value: string }
  | { readonly kind: 'email'; readonly value: string }
  | { readonly kind: 'uri'; readonly value: string };

export type NameKind = SubjectName['kind'];

export type NameCheckResult =
  | { readonly accepted: true; readonly name: SubjectName }
  | { readonly accepted: false; readonly reasons: readonly string[] };

const maxDnsLength = 253;
const maxLabelLength = 63;
const maxTextLength = 2048;

/** Control and format characters (soft hyphen, zero-width, bidi) and lone surrogates, which readers cannot see. */
const invisible = /\p{C}/u;

const accept = (kind: NameKind, value: string): NameCheckResult => ({ accepted: true, name: { kind, value } });
const refuse = (...reasons: string[]): NameCheckResult => ({ accepted: false, reasons });

/** Returns the name, or every reason why `text` is not a name. */
export function checkName(text: string): NameCheckResult {
  const reasons: string[] = [];
  if (text === '') reasons.push('it is empty');
  if (text.length > maxTextLength) reasons.push(`it has ${text.length} characters, the maximum is ${maxTextLength}`);
  if (invisible.test(text)) reasons.push('it contains a control or invisible character');
  if (/\s/.test(text)) reasons.push('it contains white space');
  if (reasons.length > 0) return refuse(...reasons);
  if (/^[a-z][a-z0-9+.-]*:\/\//i.test(text)) return checkUri(text);
  if (text.includes('@')) return checkEmail(text);
  if (text.includes('/')) return refuse('it contains "/": paths and address ranges are not allowed');
  if (text.includes(':') || text.startsWith('[')) return checkIpv6(text);
  if (endsInNumber(text)) return checkIpv4(text);
  return checkDns(text);
}

/**
 * `10.1`, `0x7f.1` and `2130706433` are IPv4 addresses to some programs and host names to others (WHATWG URL "ends in a
 * number"). A name that ends in a number must therefore be an IPv4 address in dotted decimals.
 */
const endsInNumber = (text: string): boolean => /(^|\.)(\d+|0x[0-9a-f]*)\.?$/i.test(text);

function checkIpv4(text: string): NameCheckResult {
  const parts = text.split('.');
  const reasons: string[] = [];
  if (parts.length !== 4)
    reasons.push(`it ends in a number, so it must be an IPv4 address with four parts, not ${parts.length}`);
  for (const part of parts) {
    if (!/^\d+$/.test(part)) reasons.push(`${JSON.stringify(part)} is not a decimal number`);
    else if (part.length > 1 && part.startsWith('0'))
      reasons.push(`${part} has a leading zero, which some programs read as octal`);
    else if (Number(part) > 255) reasons.push(`${part} is above 255`);
  }
  if (text === '0.0.0.0') reasons.push('the unspecified address is not a host');
  return reasons.length > 0 ? refuse(...reasons) : accept('ip', text);
}

function checkIpv6(text: string): NameCheckResult {
  if (text.startsWith('[')) return refuse('write IPv6 addresses without brackets and port');
  if (text.includes('%')) return refuse('a zone ("%") is only valid on one host');
  if (!isIPv6(text)) {
    return /^[^:]*:\d+$/.test(text) ? refuse('it must not include a port') : refuse('it is not an IPv6 address');
  }
  const normal = new URL(`http://[${text}]`).hostname.slice(1, -1);
  if (normal === '::') return refuse('the unspecified address is not a host');
  return accept('ip', unmapped(normal) ?? normal);
}

/**
 * Converts an IPv4-mapped IPv6 address to IPv4, because Go and OpenSSL compare it in that form. For example,
 * `::ffff:a00:1` is 10.0.0.1 (RFC 4291 2.5.5.2). Returns undefined for any other address.
 */
function unmapped(normal: string): string | undefined {
  const [, high, low] = /^::ffff:([0-9a-f]{1,4}):([0-9a-f]{1,4})$/.exec(normal) ?? [];
  if (high === undefined || low === undefined) return undefined;
  const bytes = [high, low].map((group) => Number.parseInt(group, 16));
  return bytes.flatMap((group) => [group >> 8, group & 0xff]).join('.');
}

function checkDns(text: string): NameCheckResult {
  const wildcard = text.startsWith('*.');
  const host = wildcard ? text.slice(2) : text;
  const ascii = asciiHost(host);
  if (ascii === undefined) return refuse('it is not a valid internationalised domain name (UTS #46)');
  const reasons = hostReasons(ascii);
  if (wildcard && !ascii.includes('.')) reasons.push('a wildcard must be followed by at least two labels');
  if (endsInNumber(ascii)) reasons.push('it turns into an IPv4 address');
  return reasons.length > 0 ? refuse(...reasons) : accept('dns', wildcard ? `*.${ascii}` : ascii);
}

/**
 * Returns the host in lower case, without the trailing dot, and with Unicode as punycode (`bücher.example` ->
 * `xn--bcher-kva.example`).
 */
function asciiHost(host: string): string | undefined {
  const relative = host.endsWith('.') ? host.slice(0, -1) : host;
  const international = /[^\0-\x7f]/.test(relative) || /(^|\.)xn--/i.test(relative);
  const ascii = international ? domainToASCII(relative) : relative.toLowerCase();
  // `domainToASCII` accepts a label that is only `xn--`.
  const unreadable = (ascii === '' && relative !== '') || /(^|\.)xn--(\.|$)/.test(ascii);
  return unreadable ? undefined : ascii;
}

/**
 * Returns what is wrong with a host name. Underscores are allowed although they violate RFC 1123, because container
 * names have them, and Go, OpenSSL and Node match them.
 */
function hostReasons(host: string): string[] {
  const reasons: string[] = [];
  if (host.length > maxDnsLength)
    reasons.push(`it has ${host.length} characters; the maximum for a host name is ${maxDnsLength}`);
  for (const label of host.split('.')) {
    if (label === '') reasons.push('it has an empty label');
    else if (label.includes('*')) reasons.push('"*" is only allowed as the whole first label');
    else if (/[^a-z0-9_-]/.test(label))
      reasons.push(`${JSON.stringify(label)} contains other characters than letters, digits and "-"`);
    if (label.length > maxLabelLength)
      reasons.push(`a label has ${label.length} characters, the maximum is ${maxLabelLength}`);
    if (/^-|-$/.test(label)) reasons.push(`${JSON.stringify(label)} begins or ends with "-"`);
  }
  return [...new Set(reasons)];
}

function checkEmail(text: string): NameCheckResult {
  const at = text.lastIndexOf('@');
  const local = text.slice(0, at);
  const domain = checkDns(text.slice(at + 1));
  const reasons = domain.accepted ? [] : domain.reasons.map((reason) => `after "@": ${reason}`);
  if (!/^[\w!#$%&'*+/=?^`{|}~-]+(\.[\w!#$%&'*+/=?^`{|}~-]+)*$/.test(local))
    reasons.push('before "@": it is not a dot-atom (RFC 5321)');
  if (local.length > 64) reasons.push(`before "@": it has ${local.length} characters, the maximum is 64`);
  if (domain.accepted && domain.name.value.startsWith('*'))
    reasons.push('after "@": a mail domain cannot have a wildcard');
  return domain.accepted && reasons.length === 0
    ? accept('email', `${local}@${domain.name.value}`)
    : refuse(...reasons);
}

function checkUri(text: string): NameCheckResult {
  if (/[^\x21-\x7e]/.test(text)) return refuse('a URI only has ASCII characters; encode others with "%"');
  if (!URL.canParse(text)) return refuse('it is not an absolute URI');
  const uri = new URL(text);
  const reasons: string[] = [];
  if (uri.hostname === '') reasons.push('it has no host');
  if (uri.username !== '' || uri.password !== '') reasons.push('it contains a user or a password');
  return reasons.length > 0 ? refuse(...reasons) : accept('uri', uri.href);
}
