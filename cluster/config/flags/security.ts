import { parseAuthToken } from './auth-token.ts';
import {
  booleanFlag,
  cipherSuitesFlag,
  defineFlag,
  enumFlag,
  type Flag,
  fileFlag,
  integerFlag,
  listFlag,
  stringFlag,
  tlsVersionFlag,
  unsupportedFlag,
} from './kinds.ts';

export const clientTlsFlags = {
  'cert-file': fileFlag('server certificate for clients, PEM'),
  'key-file': fileFlag('its key, PEM'),
  'client-cert-auth': booleanFlag(false, 'require client certificates, whose CN is the user name'),
  'trusted-ca-file': fileFlag('CAs of client certificates, PEM; also requires client certificates'),
  'client-crl-file': fileFlag('revocation list for client certificates, PEM or DER; changes take effect at once'),
  'client-cert-allowed-hostname': listFlag('', 'NAME,…', 'client certificates must have one of these SANs'),
  'client-cert-allowed-cn': listFlag(
    '',
    'NAME,…',
    'client certificates must have one of these CNs (allowed-cn in a config file)',
  ),
  'auto-tls': unsupportedFlag(
    'false',
    '',
    'self-signed certificates prove no identity, and stay in use after they expire',
    'issue certificates with `quorate init` and use --cert-file, --key-file and --trusted-ca-file',
  ),
} as const satisfies Record<string, Flag<unknown>>;

export const peerTlsFlags = {
  'peer-cert-file': fileFlag('certificate for connections between members, PEM'),
  'peer-key-file': fileFlag('its key, PEM'),
  'peer-client-cert-auth': booleanFlag(false, 'require certificates of other members; always on with https peer URLs'),
  'peer-trusted-ca-file': fileFlag("CAs of members' certificates, PEM"),
  'peer-client-cert-file': fileFlag('certificate for outgoing connections to members; default: --peer-cert-file'),
  'peer-client-key-file': fileFlag('its key, PEM'),
  'peer-crl-file': fileFlag("revocation list for members' certificates, PEM or DER; changes take effect at once"),
  'peer-cert-allowed-cn': listFlag('', 'NAME,…', "members' certificates must have one of these CNs"),
  'peer-cert-allowed-hostname': listFlag('', 'NAME,…', "members' certificates must have one of these SANs"),
  'peer-skip-client-san-verification': booleanFlag(
    false,
    'allow members to connect from addresses that are not in their certificate',
  ),
  'peer-auto-tls': unsupportedFlag(
    'false',
    '',
    'with certificates that members create themselves, anyone who can reach the port could join',
    'issue certificates with `quorate init` and use --peer-cert-file, --peer-key-file and --peer-trusted-ca-file',
  ),
} as const satisfies Record<string, Flag<unknown>>;

export const tlsFlags = {
  'tls-min-version': tlsVersionFlag('TLS1.2', 'minimum TLS version'),
  'tls-max-version': tlsVersionFlag('', 'maximum TLS version; default: the newest'),
  'cipher-suites': cipherSuitesFlag('cipher suites in order of preference, by their Go or IANA names'),
} as const satisfies Record<string, Flag<unknown>>;

export const authFlags = {
  'auth-token': defineFlag(
    parseAuthToken,
    'simple',
    'simple|jwt,…',
    'type of tokens: simple, or signed (jwt,sign-method=…,priv-key=FILE,pub-key=FILE,ttl=5m)',
  ),
  'auth-token-ttl': integerFlag(300, 1, 86_400 * 365, 'seconds that a token stays valid after its last use'),
  'bcrypt-cost': integerFlag(10, 4, 31, 'cost of password hashing, as a power of 2'),
} as const satisfies Record<string, Flag<unknown>>;

export const httpFlags = {
  'enable-grpc-gateway': booleanFlag(true, 'serve the JSON API under /v3/'),
  cors: listFlag('*', 'ORIGIN,…', 'origins whose web pages may read responses; * for all'),
  'host-whitelist': listFlag('*', 'HOST,…', 'Host headers accepted without TLS; * for all'),
} as const satisfies Record<string, Flag<unknown>>;

export const loggingFlags = {
  logger: enumFlag(['zap', 'capnslog'], 'accepted for compatibility; both values write structured logs'),
  'log-level': enumFlag(['info', 'debug', 'warn', 'error', 'panic', 'fatal'], 'minimum level of log messages'),
  'log-format': enumFlag(['json', 'console'], 'one JSON object per line, or readable text'),
  'log-outputs': listFlag('default', 'PLACE,…', 'stderr (default), stdout, or files'),
  'enable-log-rotation': booleanFlag(false, 'rotate the log file; --log-outputs must be a single file'),
  'log-rotation-config-json': stringFlag(
    '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    'JSON',
    'limits for size in megabytes, age in days and number of files; 0 means no limit',
  ),
  'log-package-levels': stringFlag('', 'LEVELS', 'log levels by package are not supported'),
} as const satisfies Record<string, Flag<unknown>>;
