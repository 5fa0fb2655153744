import { defineCommand, jsonOption, restartOptions } from '../command.ts';
import { newPassphraseVariable } from '../given-secrets.ts';

// The commands of the group `cert`, in the order of its --help.

// The built-in certificate profiles. This repeats the list in #pki, so that printing help does not load that module.
const profiles = 'server, peer, client, healthcheck-client, apiserver-etcd-client, proxy-client, metrics-client';

const suppliedCaOptions = {
  '--root <file>': 'for an intermediate CA: one file with the root certificate and any between',
  '--password-fd <n>': 'read the password of the PKCS#12 or key file from this file descriptor',
  '--password-env <name>': 'read it from this environment variable',
} as const;

export const certCommands = {
  'cert issue': defineCommand({
    summary: 'issue a certificate, for a new key or for a certificate signing request',
    arguments: {
      '<profile>': `${profiles}, or one of the plan's own`,
      '[name]': "host name, IP address, member or user; kubeadm's profiles have a default name",
      '[names...]': 'more host names and IP addresses',
    },
    options: {
      '--san <names...>': 'the same as [names...]',
      '--days <n>': "validity; by default the profile's, at most the plan's certDays",
      '--key-type <type>': 'type of the new key; by default that of the plan for this profile, member or user',
      '--organization <text>': 'the organization in its subject',
      '--csr <file>': 'certificate signing request (PEM or DER), instead of a new key',
      '--before-auth':
        "issue a client's certificate although auth is not enabled yet; it has all permissions until then",
      '--out <folder>': 'folder for NAME.crt and NAME.key; by default DIR/issued/PROFILE',
      ...jsonOption,
    },
    examples: {
      'quorate cert issue server db.example.org 10.0.0.6': 'in an empty folder, this also creates a CA',
      'quorate cert issue client ci --days 30': 'writes ci.crt and ci.key to DIR/issued/client',
      'quorate cert issue apiserver-etcd-client':
        'for the Kubernetes API server; its permissions are those of its user in the plan',
      'quorate cert issue proxy-client proxy1.example.org': "for etcd's gRPC proxy: without a common name",
      'quorate cert issue client app --csr app.csr --out .': 'signs a request; the private key stays with its owner',
    },
    effects: { changesLedger: true, skipsRootKit: true },
  }),
  'cert list': defineCommand({
    summary: 'list issued certificates; by default sorted by expiry date',
    options: {
      '--profile <names...>': 'only these profiles; root is the CA itself',
      '--user <name>': 'only of this user',
      '--member <name>': 'only of this member',
      '--subject <name>': 'only with this common name; may end with *',
      '--state <states...>': 'issued, expired, revoked or reserved (a serial number without a certificate)',
      '--expires-within <time>':
        'only valid ones that expire within this time, such as 30d or 12h; a number means days',
      '--sort <order>': 'expiry, issue or subject',
      '--reverse': 'reverse the order',
      '--limit <n>': 'certificates per page; by default 50',
      '--page <n>': 'page to show; by default 1',
      ...jsonOption,
    },
    examples: {
      'quorate cert list --expires-within 30d': 'certificates to renew soon',
      'quorate cert list --sort issue --reverse --limit 10': 'the ten issued last',
      'quorate cert list --member m1 --state issued': 'valid certificates of m1',
      'quorate cert list --state revoked --json | jq .certificates': 'machine-readable output',
    },
    effects: { skipsRootKit: true },
  }),
  'cert show': defineCommand({
    summary: 'show a certificate, or all certificates, keys and revocation lists in a folder',
    arguments: {
      '<certificate>': 'a file, a folder, a serial number, a name whose valid certificates are shown, or ca',
    },
    options: { '--pem': 'print the certificate in PEM', ...jsonOption },
    examples: {
      'quorate cert show /etc/kubernetes/pki': 'what each file is, with its key and its CA',
      'quorate cert show app': 'who issued it, when, and when it expires',
      'quorate cert show 41:BC:2F:12:2E:00:5E:EA:B4:C1:7F:86:03:00:4F:7D': 'a serial number as openssl prints it',
    },
    effects: { skipsRootKit: true },
  }),
  'cert revoke': defineCommand({
    summary: 'revoke certificates and give members the new revocation list',
    arguments: {
      '<names...>': 'serial numbers, certificate files, or users or members whose valid certificates are all revoked',
    },
    options: {
      '--reason <reason>':
        'unspecified (the default), key-compromise, affiliation-changed, superseded, cessation-of-operation or privilege-withdrawn',
      ...restartOptions,
      ...jsonOption,
    },
    examples: {
      'quorate cert revoke app --reason key-compromise': "for a leaked client kit; also replaces the user's password",
      'quorate cert revoke 41:BC:2F:12:2E:00:5E:EA:B4:C1:7F:86:03:00:4F:7D --yes': 'in a script',
    },
    effects: { changesDir: true, isUrgent: true, endsAccess: true, needsUpload: true },
  }),
  'cert crl': defineCommand({
    summary: 'show the revocation list (CRL) and whether members have it, or renew it',
    options: {
      '--renew': 'sign a new list and give it to the members',
      '--days <n>': 'validity of this and later lists; by default until the CA expires',
      ...jsonOption,
    },
    examples: {
      'quorate cert crl': 'number and date of the list, and whether every member has it',
      'quorate cert crl --renew --days 30': 'from cron, for clients that need a recent list',
    },
    effects: ({ renew }) => ({ changesDir: renew === true, isUrgent: true, needsUpload: true, skipsRootKit: true }),
  }),
  'cert renew': defineCommand({
    summary: 'renew certificates: those named, or all that are due, 30 days before they expire',
    arguments: { '[names...]': 'users, members, MEMBER/server, MEMBER/peer, names given to cert issue' },
    options: {
      '--all': 'renew all certificates whose keys are in DIR, even if they are not due; revoked ones are skipped',
      '--days <n>': "validity; by default the plan's certDays",
      '--new-key': 'create new keys; by default only revoked keys are replaced',
      '--dry-run': 'only list what would be renewed',
      '--check':
        "renew nothing; exit code 0: none is due, 2: one is due, 1: one is expired, revoked, missing or doesn't match its key",
      '--metrics-file <file>': "with --check: write metrics for the textfile collector of Prometheus' node exporter",
      '-y, --yes': 'upload to the hosts without asking',
      ...jsonOption,
    },
    examples: {
      'quorate cert renew': 'from cron; does nothing until a certificate is due',
      'quorate cert renew m1 --new-key': 'both certificates of m1; a running member reloads them automatically',
      'quorate cert renew --check --metrics-file /var/lib/prometheus/node-exporter/quorate.prom': 'for monitoring',
    },
    effects: ({ check, dryRun }) => ({
      changesDir: check !== true && dryRun !== true,
      isUrgent: true,
      needsUpload: true,
      skipsRootKit: true,
    }),
  }),
  'cert rotate-ca': defineCommand({
    summary: 'replace the CA and all certificates while the cluster runs',
    options: {
      '--cert <file>': 'rotate to this CA instead of creating one: its certificate, or a PKCS#12 file',
      '--key <file>': 'the key of --cert in PEM, or its pkcs11: URI',
      ...suppliedCaOptions,
      '--self-signed': "leave your company's CA for one that Quorate creates",
      '--finish': 'stop trusting the old CA, once all clients have their new kits',
      '--cancel': 'return to the old CA, while nothing depends on the new one',
      '--new-keys': 'also replace every key and password in DIR, after a copy of it has leaked',
      '--status': 'only show the progress, and the clients that --finish would lock out',
      '-y, --yes': "do not ask before starting, finishing or cancelling, or before uploading the API server's files",
      ...jsonOption,
    },
    examples: {
      'quorate cert rotate-ca': 'trusts both CAs and issues new client kits; old kits keep working; run --finish next',
      'quorate cert rotate-ca --new-keys': 'the same with new keys, after a leak',
      'quorate cert rotate-ca --cert next.crt --key next.key --root root.crt': "the same with your company's next CA",
      'quorate cert rotate-ca --finish': 'removes the old CA; safe to repeat',
    },
    effects: ({ status }) => ({ changesDir: status !== true }),
  }),
  'cert export': defineCommand({
    summary: 'write a certificate with its key and chain in the format that another program needs',
    arguments: {
      '<what>': 'a user, MEMBER/server, MEMBER/peer, a member (for kubeadm), a name given to cert issue, or a path',
    },
    options: {
      '--format <format>': 'pem (the default), fullchain, combined, pkcs12, truststore, k8s-secret or kubeadm',
      '--out <path>': 'output file, or folder for pem and kubeadm; - is stdout',
      '--key <file>': 'its key, if it is not in the same folder',
      '--ca <file>': 'its CA certificate, if it is neither in the same folder nor the CA of DIR',
      '--password-fd <n>': 'pkcs12, truststore: read the password from this file descriptor',
      '--password-env <name>': 'pkcs12, truststore: the environment variable that holds the password',
      '--generate-password': 'pkcs12, truststore: generate a password and show it once',
      '--legacy': 'pkcs12: with 3DES and SHA-1, for macOS before 15 and Windows Server before 2019',
      '--secret-name <name>': "k8s-secret: name of the Secret; by default the certificate's",
      '--namespace <name>': 'k8s-secret: namespace of the Secret',
      '--opaque': 'k8s-secret: type Opaque, which needs no key',
      '--force': 'overwrite existing files; never the private key of another certificate',
      ...jsonOption,
    },
    examples: {
      'quorate cert export app --format pkcs12':
        'asks for a password and writes app.p12, for Java, Windows and browsers',
      'quorate cert export app --format truststore': 'writes ca.p12, a trust store for Java',
      'quorate cert export app --format k8s-secret --namespace shop --out - | kubectl apply -f -':
        'a kubernetes.io/tls Secret',
      'quorate cert export m1/server --format fullchain': 'the certificate with its intermediates, without the key',
      'quorate cert export issued/server/lb.crt --out /etc/nginx/tls': 'lb.crt, lb.key and ca.crt',
      'quorate cert export issued/server/lb.crt --format combined --out /etc/haproxy/lb.pem': 'all in one file',
      'quorate cert export m1 --format kubeadm --out pki': "the layout of kubeadm's /etc/kubernetes/pki",
    },
    effects: { skipsRootKit: true },
  }),
  'cert passphrase': defineCommand({
    summary: 'set, change or remove the passphrase of the CA key',
    options: {
      '--new-passphrase-fd <n>': `read the new passphrase from this file descriptor; ${newPassphraseVariable} does the same`,
      '--remove': 'store the key unencrypted',
      ...jsonOption,
    },
    examples: {
      'quorate cert passphrase': 'asks for the old passphrase, if there is one, and for the new one',
      'quorate cert passphrase --ca-passphrase-fd 3 --new-passphrase-fd 4 3< old 4< new': 'without a terminal',
      'quorate cert passphrase --remove': 'anyone who can read DIR/pki/ca.key can sign certificates then',
    },
    effects: { changesDir: true, isUrgent: true, skipsRootKit: true },
  }),
  'cert ca-import': defineCommand({
    summary: 'import an existing CA with its key',
    arguments: {
      '<certificate>': 'the CA certificate, optionally with its chain; or a PKCS#12 file, which needs no KEY',
      '[key]': 'the CA key in PEM, encrypted or not; or its pkcs11: URI, if it is on a token',
    },
    options: {
      ...suppliedCaOptions,
      '-y, --yes': 'do not ask if the CA does not fit the plan or the running members',
      ...jsonOption,
    },
    examples: {
      'quorate cert ca-import ca.crt ca.key --dir demo': 'before quorate init or quorate apply, which then use it',
      'quorate cert ca-import issuing.crt issuing.key --root root.crt':
        'an intermediate CA; clients trust the root, and members only this CA',
    },
    effects: { changesDir: true, hosts: 'none', applies: 'part', skipsRootKit: true },
  }),
  'cert ca-request': defineCommand({
    summary: 'create a CA key and the certificate signing request for a root CA that is kept elsewhere',
    options: jsonOption,
    examples: {
      'quorate cert ca-request':
        'before quorate init, writes DIR/pki/ca.csr; if DIR has a CA, DIR/pki-request/ca.csr for the next one',
      "printf 'basicConstraints=critical,CA:TRUE,pathlen:1\\nkeyUsage=critical,keyCertSign,cRLSign\\nsubjectKeyIdentifier=hash\\n' >ext; openssl x509 -req -in ca.csr -CA root.crt -CAkey root.key -days 1825 -extfile ext -out ca.crt":
        "signs it with openssl, on the machine of the root CA; pathlen:1 allows the portal's CA below it",
    },
    effects: { changesDir: true, hosts: 'none', applies: 'part', skipsRootKit: true },
  }),
  'cert ca-install': defineCommand({
    summary: 'install the CA certificate that the root CA has signed: the first, a renewed or the next one',
    arguments: { '<certificate>': 'the CA certificate; the file may contain its chain' },
    options: {
      '--root <file>': 'one file with the root certificate and any between',
      '-y, --yes': 'do not ask if the CA does not fit the plan',
      ...jsonOption,
    },
    examples: {
      'quorate cert ca-install ca.crt --root root.crt':
        'then run quorate init or apply, or for the next CA, quorate cert rotate-ca',
      'quorate cert ca-install renewed.crt --root root.crt': 'renewed for the same key; then run quorate apply',
    },
    effects: { changesDir: true, hosts: 'none', applies: 'part', skipsRootKit: true },
  }),
  'cert verify': defineCommand({
    summary: 'check certificates, keys and chains; exit code 1 for errors',
    arguments: { '[paths...]': 'files or folders; by default all of DIR, compared with its plan' },
    options: {
      '--endpoint <hosts>': 'HOST:PORT,…: check the TLS servers at these addresses',
      '--live': 'check the client and peer ports of all members',
      '--cert <file>': "client certificate for endpoints; by default the plan's",
      '--key <file>': 'key of --cert, or of the checked file if it is not in the same folder',
      '--ca <file>': 'CA certificate, if it is neither in the same folder nor the CA of DIR',
      '--crl <file>': "revocation list; by default DIR's",
      '--strict': 'exit code 1 for warnings as well',
      ...jsonOption,
    },
    examples: {
      'quorate cert verify': 'all of DIR: names, chains, keys, file modes, dates, revocations',
      'quorate cert verify /etc/kubernetes/pki/etcd': 'certificates of other tools, with key and CA in the same folder',
      'quorate cert verify --live': 'certificates, TLS versions, client authentication and clocks of the members',
      'quorate cert verify --endpoint db.example.org:2379 --ca ca.crt': 'any TLS server',
      'quorate cert verify --strict --json | jq .errors': 'for programs',
    },
    effects: { skipsRootKit: true },
  }),
  'cert lint': defineCommand({
    summary: 'check certificates and revocation lists of any CA for compliance with RFC 5280',
    arguments: { '<files...>': 'files or folders; a file may contain several' },
    options: { '--strict': 'exit code 1 for warnings (SHOULD rules) as well', ...jsonOption },
    examples: {
      'quorate cert lint server.crt ca.crl': 'prints each violation with its rule and section',
      'quorate cert lint --json /etc/kubernetes/pki/*.crt | jq .errors': 'for programs',
    },
    effects: { skipsRootKit: true },
  }),
};
