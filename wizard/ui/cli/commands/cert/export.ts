import { basename, join, resolve } from 'node:path';
import { isFolder, pkcs12PasswordProblem, readBundle, readText } from '#pki';
import { isNamespaceName, isSecretName } from '#templates';
import {
  combinedFile,
  type ExportedFile,
  type ExportFormat,
  exportFormats,
  fullchainFile,
  isFolderFormat,
  type KubernetesSecretOptions,
  kubernetesSecretFile,
  pemFiles,
  pkcs12File,
  trustBundleFile,
  truststoreFile,
} from '../../../../certificates/export/formats.ts';
import {
  kubeadmExport,
  looksLikePath,
  resolveSourceByName,
  resolveSourceByPath,
} from '../../../../certificates/export/source.ts';
import { writeExport } from '../../../../certificates/export/write.ts';
import { kitFiles } from '../../../../dir/layout.ts';
import { clientUrl, kitUsersOf } from '../../../../plan/plan.ts';
import { unknownChoiceFinding, usageError, usageErrorFromFindings } from '../../../../util/errors/usage.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { readSecret } from '../../secret-input.ts';
import type { Terminal } from '../../terminal.ts';
import { readPlan, readPlanOrStandalone } from '../plan-file.ts';

/** Runs `quorate cert export`. */
export async function exportCertificate(context: Context, given: Options<'cert export'>): Promise<CommandResult> {
  const { terminal, dir } = context;
  const what = given.what;
  const format = formatOf(given, terminal);
  const files = await filesOf(context, what, format, given);
  const out = given.out;
  if (out === '-') {
    for (const { content } of files) terminal.bytes(content);
    return {};
  }
  const single = !isFolderFormat(format);
  const destination = single ? await fileFor(out, files[0]?.name ?? what) : resolve(out ?? folderFor(what, format));
  const paths = await writeExport(files, { out: destination, single, force: given.force === true, dir });
  return {
    json: () => ({ what, format, files: paths.map((path, at) => ({ path, secret: files[at]?.secret === true })) }),
    text() {
      for (const path of paths) terminal.resultForScripts(path);
      const secret = files.some((file) => file.secret) ? '; it contains the private key, so keep it safe' : '';
      const names = paths.map((path) => basename(path)).join(', ');
      const place = destination === process.cwd() ? names : terminal.path(destination);
      terminal.done(`exported ${what} as ${format} to ${place}${secret}`);
      if (single && out === undefined && !terminal.stdoutIsTerminal)
        terminal.hint('stdout has only the path; for the content, add --out -');
    },
  };
}

const folderFor = (what: string, format: ExportFormat): string => (format === 'kubeadm' ? `${what}-pki` : '.');

/** Returns the output path. `usual` is the default file name, which is used if `--out` is absent or names a folder. */
async function fileFor(out: string | undefined, usual: string): Promise<string> {
  if (out === undefined) return resolve(usual);
  return (await isFolder(out)) ? resolve(out, usual) : resolve(out);
}

async function filesOf(
  context: Context,
  what: string,
  format: ExportFormat,
  given: Options<'cert export'>,
): Promise<readonly ExportedFile[]> {
  const { terminal, dir } = context;
  if (format === 'kubeadm') return kubeadmExport(what, await readPlan(context), dir);
  const others = { key: given.key, ca: given.ca };
  const { name, paths } = looksLikePath(what)
    ? await resolveSourceByPath(what, dir, others)
    : await resolveSourceByName(what, await readPlanOrStandalone(context), dir, others);
  // Validate the Secret's name before asking for a password.
  const names = format === 'k8s-secret' ? secretNames(name, given) : undefined;
  const bundle = await readBundle(paths);
  const ask = (file: string) => (): Promise<string> => readSecret(passwordInput(file, given), terminal);
  if (format === 'truststore') return [await truststoreFile(bundle, ask('ca'))];
  if (bundle.leaf.isAuthority && format !== 'fullchain') {
    terminal.say('exporting only the CA certificate, never its private key');
    return [await trustBundleFile(bundle, format, names, ask('ca'))];
  }
  if (format === 'pem') return pemFiles(bundle, name);
  if (format === 'combined') return [combinedFile(bundle, name)];
  if (format === 'fullchain') return [fullchainFile(bundle, name)];
  if (names !== undefined)
    return [kubernetesSecretFile(bundle, name, names, looksLikePath(what) ? {} : await connectionOf(context, what))];
  return [await pkcs12File(bundle, name, given.legacy === true, ask(name))];
}

/** Returns a user's endpoints and password login, if any, for a Kubernetes Secret. Empty if `name` is not a user. */
async function connectionOf(context: Context, name: string): Promise<Record<string, string>> {
  const plan = await readPlanOrStandalone(context);
  const user = kitUsersOf(plan).find((each) => each.name === name);
  if (user === undefined) return {};
  const endpoints = plan.members.map(clientUrl).join(',');
  if (!user.password) return { endpoints };
  return {
    endpoints,
    username: name,
    password: (await readText(join(context.dir, kitFiles(name).password))).replace(/\n$/, ''),
  };
}

const passwordInput = (name: string, given: Options<'cert export'>) => ({
  what: `password of ${name}.p12`,
  descriptor: given.passwordFd,
  variable: given.passwordEnv,
  generate: given.generatePassword === true,
  flag: '--password',
  check(password: string) {
    const what = pkcs12PasswordProblem(password);
    return what === undefined ? undefined : { what, hint: '--generate-password generates one' };
  },
});

/** The formats that each option applies to. */
const optionsOf: Readonly<Record<string, readonly ExportFormat[]>> = {
  passwordFd: ['pkcs12', 'truststore'],
  passwordEnv: ['pkcs12', 'truststore'],
  generatePassword: ['pkcs12', 'truststore'],
  legacy: ['pkcs12'],
  secretName: ['k8s-secret'],
  namespace: ['k8s-secret'],
  opaque: ['k8s-secret'],
  key: ['pem', 'fullchain', 'combined', 'pkcs12', 'k8s-secret'],
  ca: ['pem', 'fullchain', 'combined', 'pkcs12', 'truststore', 'k8s-secret'],
};

const flagOf = (option: string): string => `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

/** Returns the format, after checking that the other options apply to it. All mistakes are reported in one error. */
function formatOf(given: Options<'cert export'>, terminal: Terminal): ExportFormat {
  const format = exportFormats.find((each) => each === (given.format ?? 'pem'));
  if (format === undefined)
    throw usageErrorFromFindings([unknownChoiceFinding('--format', given.format, exportFormats)]);
  const toStdout = given.out === '-';
  const wrong = Object.entries(optionsOf)
    .filter(
      ([option, formats]) => given[option as keyof Options<'cert export'>] !== undefined && !formats.includes(format),
    )
    .map(([option, formats]) =>
      given.format === undefined
        ? `${flagOf(option)} needs --format ${formats.join(' or ')}`
        : `${flagOf(option)} can't be used with --format ${format}`,
    );
  if (isFolderFormat(format) && /\.(tar\.gz|tgz|zip)$/i.test(given.out ?? ''))
    throw usageError(`--format ${format} writes a folder, not an archive`, [
      { text: 'for a client kit in one file', command: ['user', 'export', 'NAME', '--out', given.out ?? ''] },
    ]);
  if (given.out === '') wrong.push('--out is empty');
  if (toStdout && given.json === true) wrong.push('--out - and --json both write to stdout');
  if (toStdout && isFolderFormat(format))
    wrong.push(`--format ${format} writes several files, which --out - can't hold`);
  if (toStdout && /^(pkcs12|truststore)$/.test(format) && terminal.stdoutIsTerminal)
    wrong.push('PKCS#12 is binary: it is not written to a terminal');
  if (wrong.length > 0) throw usageError(wrong.join('; '), 'quorate cert export --help has examples');
  return format;
}

/**
 * Returns the validated options of the Kubernetes Secret. Its name defaults to one derived from the certificate's name.
 */
function secretNames(certificate: string, given: Options<'cert export'>): KubernetesSecretOptions {
  const name =
    given.secretName ??
    certificate
      .toLowerCase()
      .replace(/[^a-z0-9.]+/g, '-')
      .replace(/^-|-$/g, '');
  const namespace = given.namespace;
  const wrong = [
    ...(isSecretName(name) ? [] : [`${JSON.stringify(name)} is not a valid name for a Secret`]),
    ...(namespace === undefined || isNamespaceName(namespace)
      ? []
      : [`${JSON.stringify(namespace)} is not a valid name for a namespace`]),
  ];
  if (wrong.length === 0) return { name, namespace, opaque: given.opaque === true };
  throw usageError(wrong.join('; '), 'use a-z, 0-9 and -, as in host names: --secret-name etcd-client');
}
