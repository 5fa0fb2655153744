import {
  etcdctlSources,
  fileName,
  type KitExample,
  type KitSettings,
  type KitShell,
  kitTestCommand,
  loadKitLine,
  powerShellSettings,
  reloadExample,
  renewKitLine,
} from './kit-lines.ts';
import { escapeMarkdown, markdownCode, quotePowerShell, quoteShell, quoteShellIfNeeded } from './quoting.ts';

/** The content of a client kit. */
export interface Kit extends KitSettings {
  /** The user created the private key, so it is not in the kit. */
  readonly keyIsElsewhere: boolean;
  readonly environmentFile: string;
  /** What a shell sources instead of NAME.env. */
  readonly loaderFile?: string;
  /** The password file, if the user has a password. */
  readonly passwordFile?: string;
  /** Whether the certificate does not sign in, so that every client needs the password. */
  readonly needsPassword?: boolean;
  /** Human-readable permissions; empty for root, which has all of them. */
  readonly permissions: readonly string[];
  readonly isRoot: boolean;
  /** Whether the kit includes the scripts that renew it through the portal. */
  readonly renews?: boolean;
  /** Where and when to sign in again, if the user's provider allows no renewal. */
  readonly signInAgain?: string;
  /** Whether its key or the members' is ML-DSA, which few clients support. */
  readonly needsMlDsa?: boolean;
  /** A key or prefix that the user may read, for the test command. */
  readonly example?: KitExample;
  /** Markdown that says how to set up the application that the kit is for. */
  readonly applicationText?: string;
}

/** An indented code block, because the commands could contain a closing code fence. */
const commands = (...lines: readonly string[]): string =>
  lines
    .flatMap((line) => line.split('\n'))
    .map((line) => `    ${line}`)
    .join('\n');

/** The line above the list that renewals replace. kit/renew.sh and kit/renew-kit.ps1 look for the same text. */
const accessLabel = 'Your access, which each renewal updates:';

const isUpdatedByRenewals = ({ renews, signInAgain }: Kit): boolean => renews === true && signInAgain === undefined;

const accessList = (lines: readonly string[]): string =>
  `${accessLabel}\n\n${(lines.length === 0 ? ['no permissions'] : lines).map((line) => `- ${line}`).join('\n')}`;

/**
 * Updates the permissions and the test command in the README of a kit from the portal, as kit/renew.sh does.
 * Users paste the README's commands, so a command that could do more than list keys is not accepted from the portal.
 */
export function updateKitReadme(readme: string, access: readonly string[], test: string): string {
  const isPlain = /^etcdctl get --keys-only( --limit=5 --prefix)? [\w/][\w/.-]*$/.test(test);
  const lines = access.map((line) => line.replace(/\p{Cc}/gu, ''));
  return readme
    .replace(/(?<=^ {4}.*)etcdctl (get --keys-only .*|endpoint health)/gm, isPlain ? test : kitTestCommand(undefined))
    .replace(new RegExp(`^${accessLabel}(\\s*\\n- .*)*`, 'm'), () => accessList(lines));
}

const permissionText = (kit: Kit): string => {
  const { isRoot, permissions } = kit;
  if (isUpdatedByRenewals(kit)) return accessList(permissions);
  if (isRoot) return 'You are the administrator: you can read and write all keys, and manage users, roles and members.';
  if (permissions.length === 0) return 'You can sign in, but you have no permissions until you are given a role.';
  return `With this client kit, you can\n\n${permissions.map((permission) => `- ${permission}`).join('\n')}`;
};

function powerShellLogin({ user, needsPassword }: Kit): readonly string[] {
  if (needsPassword !== true) return [];
  const password = `(Get-Content ${quotePowerShell(`${user}.password`)})`;
  return [`$env:ETCDCTL_USER = ${quotePowerShell(`${user}:`)} + ${password}`];
}

const testCommand = ({ isRoot, example }: Kit, shell: KitShell): string =>
  isRoot ? 'etcdctl endpoint status -w table' : kitTestCommand(example, shell);

function emptyOutputText(kit: Kit): string {
  if (isUpdatedByRenewals(kit)) return ' The output may be empty.';
  return kit.example === undefined ? '' : ' The output is empty if there are no such keys yet.';
}

function singleEndpointText(kit: Kit): string {
  const [endpoint = ''] = kit.endpoints;
  const save = kit.isRoot ? 'etcdctl snapshot save backup.db' : undefined;
  return `
To use one member, as some commands require, change the variable: etcdctl rejects ${markdownCode('--endpoints')} while it is set.
In sh, bash, zsh and fish:

${commands(`ETCDCTL_ENDPOINTS=${quoteShell(endpoint)} ${save ?? testCommand(kit, 'sh')}`)}

In PowerShell, where the variable keeps this value for later commands:

${commands(`$env:ETCDCTL_ENDPOINTS = ${quotePowerShell(endpoint)}; ${save ?? testCommand(kit, 'powershell')}`)}
`;
}

const keyRow = ({ keyFile, keyIsElsewhere }: Kit): string =>
  keyIsElsewhere
    ? `| ${markdownCode(fileName(keyFile))} | not included: your private key, which you created with your request. Copy it into this folder, with mode 0600 |`
    : `| ${markdownCode(fileName(keyFile))} | your private key. Anyone who has it can sign in as you: keep its mode at 0600, and never send it |`;

const environmentRow = ({ environmentFile }: Kit): string =>
  `| ${markdownCode(fileName(environmentFile))} | the settings for etcdctl |`;

const passwordText = ({ passwordFile, needsPassword }: Kit): string =>
  passwordFile === undefined
    ? ''
    : `\nThe file ${markdownCode(fileName(passwordFile))} contains your password, for clients that sign in by name and password. ${needsPassword ? '' : 'They still need the certificate to connect. '}Protect it like the key.\n`;

const applicationSection = ({ applicationText }: Kit): string =>
  applicationText === undefined ? '' : `${applicationText}\n`;

const gatewayText = ({ applicationText }: Kit): string =>
  applicationText === undefined
    ? `
Clients of etcd's HTTP gateway, such as Patroni and curl, need a password and a certificate without a common name.
For such a client, ask your administrator to create a kit with ${markdownCode('quorate user add NAME --for http')}.
`
    : '';

const etcdctlText = `To install etcdctl, run ${markdownCode(etcdctlSources.debian)} on Debian and Ubuntu, or ${markdownCode(etcdctlSources.macos)} on macOS.
For other systems, download it from <${etcdctlSources.releases}>.`;

function renewalText({ renews, signInAgain }: Kit): string {
  if (signInAgain !== undefined) return `\nYour sign-in provider allows no renewal. For a new kit, ${signInAgain}.\n`;
  return renews === true
    ? `
Your certificate is short-lived. If you did not enable automatic renewal when you installed this kit, do it now. On Linux and macOS:

${commands(renewKitLine('daily', 'sh'))}

On Windows:

${commands(renewKitLine('daily', 'powershell'))}

Most client libraries read the certificate only at startup, and can't reconnect once it has expired.
If a service uses this kit, have each renewal restart or reload that service (on Windows, the option is ${markdownCode('-Reload')}):

${commands(reloadExample)}
`
    : '\nMost client libraries read the certificate only at startup: restart your service after you replace the certificate.\n';
}

const mlDsaText = `This kit needs a client that supports ML-DSA certificates (experimental) and TLS 1.3:

- ${markdownCode('quorate kv')} and other programs on Node.js with OpenSSL 3.5 or later
- Go programs, including etcdctl, only if they were built with Go 1.27 or later
- programs that use OpenSSL 3.5 or later

Earlier builds of etcdctl and browsers can't connect.`;

/** README.md of the client kit. */
export function kitReadme(kit: Kit): string {
  return `# ${escapeMarkdown(kit.user)} on ${escapeMarkdown(kit.cluster)}

${permissionText(kit)}

${applicationSection(kit)}## Connect with etcdctl

${kit.keyIsElsewhere ? 'Copy your private key into this folder first. ' : ''}Open a terminal in this folder. In sh, bash, zsh and fish:

${commands(loadKitLine('.', kit.loaderFile ?? `${kit.user}.env`), testCommand(kit, 'sh'))}

The kit works if this prints no error.${emptyOutputText(kit)}

${kit.needsMlDsa ? mlDsaText : etcdctlText}

In PowerShell:

${commands(...powerShellSettings(kit), ...powerShellLogin(kit), testCommand(kit, 'powershell'))}
${singleEndpointText(kit)}
## Renewal
${renewalText(kit)}
To see when your certificate expires:

${commands(`openssl x509 -noout -enddate -in ${quoteShellIfNeeded(fileName(kit.certificateFile))}`)}

## Files

| file | what it is |
|---|---|
| ${markdownCode(fileName(kit.certificateFile))} | your certificate; ${kit.needsPassword ? 'this cluster also needs your user name and password' : 'its common name is your user name, so you need no password'} |
${keyRow(kit)}
| ${markdownCode(fileName(kit.caFile))} | the CA certificate, to verify the servers |
${environmentRow(kit)}
${passwordText(kit)}
Other gRPC clients need the certificate, the key, the CA certificate and these endpoints:

${kit.endpoints.map((endpoint) => `- ${markdownCode(endpoint)}`).join('\n')}
${gatewayText(kit)}`;
}
