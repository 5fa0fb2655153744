import { join } from 'node:path';
import {
  type CertificateRequest,
  checkName,
  maxCsrBytes,
  parseCertificate,
  parseCertificateRequest,
  profileName,
  readBytes,
  resolveProfile,
  subjectValues,
} from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { checkNamelessCertificate } from '../../../../access/probes/gateway-user.ts';
import { requireCa } from '../../../../artifacts/missing-ca.ts';
import { requireAuthForClient } from '../../../../certificates/before-auth.ts';
import { ensureCa } from '../../../../certificates/ca.ts';
import { type AdHocIssueRequest, issueAdHocCertificate } from '../../../../certificates/issue-one.ts';
import { parseIssueArguments } from '../../../../certificates/single-request.ts';
import { openDirAuthority } from '../../../../dir/authority.ts';
import { issuedFolder, planFile } from '../../../../dir/layout.ts';
import { withDirOwnership } from '../../../../dir/ownership.ts';
import { trustBundlePath } from '../../../../dir/rotation-stage.ts';
import { keepOutOfGit } from '../../../../dir/secret-outputs.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { hasCluster, type Plan } from '../../../../plan/plan.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { type Options, resolveOptionalPath } from '../../catalogue/options.ts';
import type { Context, Operands } from '../../command.ts';
import type { Fact } from '../../layout.ts';
import { Passphrases } from '../../passphrases.ts';
import { confirmChange } from '../../prompts/ask.ts';
import { type CommandResult, printSummary } from '../../result.ts';
import { readPlanOrStandalone } from '../plan-file.ts';

const normalized = (text: string): string | undefined => {
  const verdict = checkName(text);
  return verdict.accepted ? verdict.name.value : undefined;
};

/**
 * Adds the extra names that a CSR asks for if the user confirms them, and fails otherwise. --yes does not count as
 * confirmation, because the CSR's author chose the names.
 */
async function withNamesOf(
  csr: CertificateRequest,
  request: AdHocIssueRequest,
  { terminal }: Context,
  given: Options<'cert issue'>,
): Promise<AdHocIssueRequest> {
  const granted = new Set(request.names.map(normalized));
  const more = csr.names.flatMap(({ value }) => normalized(value) ?? []).filter((name) => !granted.has(name));
  if (more.length === 0 || request.names.length === 0) return request;
  const what = `${csr.where} also asks for ${more.join(', ')}`;
  if (terminal.interactive && given.yes !== true && (await confirmChange(`${what}. Add to the certificate?`)))
    return { ...request, names: [...request.names, ...more] };
  const valued = { days: given.days, organization: given.organization, out: given.out, csr: given.csr };
  const options = Object.entries(valued).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value]));
  const names = [request.commonName, ...(given.names ?? []), ...(given.san ?? []), ...more].filter(
    (name) => name !== '',
  );
  const words = ['cert', 'issue', profileName(request.profile), ...names, ...options];
  throw new WizardError('answer-refused', what, { hint: [{ text: 'to grant them', command: words }] });
}

async function checkAgainstCluster(
  context: Context,
  plan: Plan,
  request: AdHocIssueRequest,
  beforeAuth = false,
): Promise<void> {
  const workspace = openWorkspace(context, plan);
  await requireCa(workspace);
  if (request.commonName === '') await checkNamelessCertificate(workspace);
  if (!beforeAuth) await requireAuthForClient(workspace, request);
}

export async function certIssueCommand(
  context: Context,
  given: Options<'cert issue'>,
  [wanted]: Operands,
): Promise<CommandResult> {
  const { terminal, dir, dirState, now, environment } = context;
  const plan = await readPlanOrStandalone(context, false);
  const parse = (name: string | undefined): AdHocIssueRequest =>
    parseIssueArguments(
      {
        ...given,
        profile: String(wanted),
        name,
        names: [...(given.names ?? []), ...(given.san ?? [])],
        hasKey: given.csr !== undefined,
      },
      plan,
    );
  const takesNameOfCsr =
    given.name === undefined && given.csr !== undefined && ['server', 'peer'].includes(String(wanted));
  // Report command-line errors before errors in the file.
  const checked = takesNameOfCsr ? undefined : parse(given.name);
  const csr =
    given.csr === undefined ? undefined : parseCertificateRequest(await readBytes(given.csr, maxCsrBytes), given.csr);
  const typed = checked ?? parse(csr && subjectValues(csr, 'CN')[0]);
  const request = csr === undefined ? typed : await withNamesOf(csr, typed, context, given);
  // A new standalone CA gets no passphrase prompt, like a local cluster's CA. `cert passphrase` can set one later.
  const passphrases = hasCluster(plan)
    ? context.passphrases
    : new Passphrases({ terminal, environment, descriptor: given.caPassphraseFd, askForNew: false });
  if (hasCluster(plan)) await checkAgainstCluster(context, plan, request, given.beforeAuth);
  const out = resolveOptionalPath(given.out);
  if (out !== undefined && csr === undefined)
    await keepOutOfGit([join(out, `${request.fileName}.key`)], 'omit --out, or name a new folder');
  terminal.holdMessages();
  const isNewCa = !hasCluster(plan) && (await ensureCa({ ...context, passphrases }, plan));
  const authority = await openDirAuthority({ dir, dirState, passphrases });
  const profile = profileName(request.profile);
  const folder = out ?? join(dir, issuedFolder(profile));
  const { certified, certificatePath, keyPath } = await withDirOwnership(dir, () =>
    issueAdHocCertificate({ authority, request, csr, folder, now: now() }).finally(() => authority.close()),
  );
  const ca = await trustBundlePath(dir);
  if (isNewCa) terminal.say(`created a CA in ${dir}; keep its key, pki/ca.key, secret`);
  for (const note of [...request.notes, ...certified.notes]) terminal.say(note);
  const { serial, fingerprint, notBefore, notAfter } = certified;
  const names = parseCertificate(certified.certificatePem, certificatePath).names.map(({ value }) => value);
  const { commonName, fileName } = request;
  if (['server', 'peer'].includes(profile) && plan.members.some(({ name }) => name === commonName))
    terminal.warn(
      `member ${commonName} does not use this certificate; for more names in its own, add them to its "addresses" in ${terminal.path(join(dir, planFile))}, then run: ${command('apply')}`,
    );
  return {
    json: () => ({
      profile,
      commonName,
      names,
      serial,
      fingerprint,
      notBefore,
      notAfter,
      certificate: certificatePath,
      key: keyPath,
      ca,
    }),
    text() {
      terminal.detail(`its serial number is ${serial}`);
      if (resolveProfile(request.profile).extendedUsages.includes('serverAuth'))
        terminal.say(`clients trust it with --cacert ${quoteShellIfNeeded(terminal.path(ca))}`);
      const headline = `issued a ${profile} certificate for ${commonName || fileName}, valid until ${notAfter.toISOString()}`;
      printIssued(context, headline, [certificatePath, keyPath ?? []].flat(), names);
    },
  };
}

function printIssued(
  { terminal }: Context,
  headline: string,
  paths: readonly string[],
  names: readonly string[],
): void {
  for (const path of paths) terminal.resultForScripts(path);
  const facts: Fact[] = [['Files', ...paths.map((path) => terminal.path(path))]];
  if (names.length > 0) facts.push(['Names', names.join(', ')]);
  printSummary(terminal, { headline, facts });
}
