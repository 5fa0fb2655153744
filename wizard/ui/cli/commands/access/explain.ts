import { intervalOf, keysWithPrefix } from '#cluster';
import { publicMode } from '#pki';
import { observeAccess } from '../../../../access/dir-site.ts';
import { parseAccessDeclaration, printDeclaration, toAccessDeclaration } from '../../../../access/export.ts';
import { formatPermissions } from '../../../../access/format-keys.ts';
import { noCredentialText } from '../../../../access/history/format.ts';
import { readAccess } from '../../../../access/live.ts';
import {
  type AccessMode,
  buildAccessMatrix,
  type Explanation,
  explainPermission as explainAccess,
  formatRowRoles,
  type MatrixRow,
} from '../../../../access/matrix.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { findUsersWithoutCredential } from '../../../../operations/credentials/lacking.ts';
import { matrixPage } from '../../../../portal/pages/status-page.ts';
import { exitCodes, WizardError } from '../../../../util/errors/errors.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { pluralize, quoteIfNeeded, quoteValue } from '../../../../util/format.ts';
import { didYouMean } from '../../../../util/nearest.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { writeOutput } from '../../output.ts';
import { printPlanFinding } from '../../report.ts';
import type { CommandResult } from '../../result.ts';
import type { Terminal } from '../../terminal.ts';
import { findPlan } from '../plan-file.ts';
import { withStore } from '../store-connection.ts';

/** Runs `quorate access export`. Exits with 1 if the file can't express all users, roles and permissions. */
export async function exportAccess(context: Context, given: Options<'access export'>): Promise<CommandResult> {
  const { terminal, signal } = context;
  const access = await withStore(context, given, ({ client }) => readAccess(client, signal));
  const { declared, leftOut } = toAccessDeclaration(access);
  const text = printDeclaration(declared);
  const refusal = findRefusal(text);
  const counts = `${pluralize(declared.roles.length, 'role')}, ${pluralize(declared.users.length, 'user')}`;
  return {
    json: () => ({ access: declared, leftOut }),
    text: () => terminal.result(text.trimEnd()),
    afterwards() {
      for (const each of leftOut) terminal.say(`warning: ${each}`);
      if (refusal !== undefined) {
        for (const finding of refusal.findings) printPlanFinding(terminal, finding);
        terminal.say('access plan will refuse this file: rename these in the store, or remove them from the file');
      }
      terminal.say(`${counts}; passwords are not included, because the store does not reveal them`);
    },
    exitCode: refusal === undefined && leftOut.length === 0 ? exitCodes.done : exitCodes.failed,
  };
}

/** Returns why `access plan` would refuse the exported file. The store may have names that a plan does not allow. */
function findRefusal(text: string): WizardError | undefined {
  try {
    parseAccessDeclaration(text, 'export');
    return undefined;
  } catch (error) {
    if (error instanceof WizardError) return error;
    throw error;
  }
}

const authFooter = (authIsOn: boolean): readonly string[] =>
  authIsOn ? [] : ['auth is disabled: every client has all permissions'];

export async function accessExplainCommand(context: Context, given: Options<'access explain'>): Promise<CommandResult> {
  const { terminal, signal } = context;
  return withStore(context, given, async ({ client, authIsOn }) => {
    const access = await readAccess(client, signal);
    const user = given.who;
    if (!access.users.has(user)) throw unknownUser(user, [...access.users.keys()]);
    const key = Buffer.from(given.what);
    const keys = intervalOf(given.prefix === true ? keysWithPrefix(key) : { key });
    const read = explainAccess(access, user, 'read', keys);
    const write = explainAccess(access, user, 'write', keys);
    const plan = given.endpoints === undefined ? await findPlan(context) : undefined;
    const lacksCredential =
      plan !== undefined && (await findUsersWithoutCredential(openWorkspace(context, plan), [user])).has(user);
    return {
      json: () => ({ user, authIsOn, read, write, ...(lacksCredential && { lacksCredential }) }),
      text() {
        printExplanation(terminal, user, 'read', read);
        printExplanation(terminal, user, 'write', write);
      },
      footer: [
        ...authFooter(authIsOn),
        ...(lacksCredential ? [`${quoteIfNeeded(user)} has ${noCredentialText}, and so no access now`] : []),
      ],
      exitCode: read.allowed || write.allowed ? exitCodes.done : exitCodes.failed,
    };
  });
}

function printExplanation(
  terminal: Terminal,
  user: string,
  mode: AccessMode,
  { allowed, by, missing, others }: Explanation,
): void {
  const verdict = allowed ? terminal.paint('green', 'allowed') : terminal.paint('red', 'denied');
  terminal.result(`${mode}: ${verdict}`);
  for (const { role, permission } of by) terminal.result(`  role ${quoteIfNeeded(role)} grants ${permission}`);
  for (const keys of missing) terminal.result(`  no role of ${quoteIfNeeded(user)} grants ${keys}`);
  if (!allowed && others.length > 0) terminal.result(`  roles that grant it: ${others.map(quoteIfNeeded).join(', ')}`);
}

function unknownUser(user: string, known: readonly string[]): WizardError {
  const names = known.map(quoteIfNeeded);
  const hint = didYouMean(user, names) ?? `users: ${names.slice(0, 20).join(', ')}`;
  return usageError(`the store has no user ${quoteValue(user)}`, hint);
}

export async function accessMatrixCommand(context: Context, given: Options<'access matrix'>): Promise<CommandResult> {
  const { terminal, signal, now } = context;
  return withStore(context, given, async ({ client, authIsOn }) => {
    const plan = given.endpoints === undefined ? await findPlan(context) : undefined;
    const facts = plan && (await observeAccess(client, openWorkspace(context, plan)));
    const found = buildAccessMatrix(facts?.store ?? (await readAccess(client, signal)), facts?.log);
    const footer = authFooter(authIsOn);
    if (typeof given.html === 'string') {
      const page = matrixPage(found, `Permissions on ${client.endpoints.join(', ')}`, now());
      await writeOutput(terminal, given.html, page, publicMode);
      return { footer };
    }
    return {
      json: () => ({ authIsOn, users: found.rows.map(rowJson) }),
      text: () => printRows(terminal, found.rows),
      footer,
    };
  });
}

const rowJson = ({ user, roles, until, rights }: MatrixRow): object => ({
  user,
  roles,
  ...(until.size > 0 && { until: Object.fromEntries(until) }),
  may: formatPermissions(rights),
});

function printRows(terminal: Terminal, rows: readonly MatrixRow[]): void {
  for (const row of rows) {
    const may = formatPermissions(row.rights);
    terminal.result(`${terminal.paint('bold', quoteIfNeeded(row.user))} (${formatRowRoles(row, quoteIfNeeded)})`);
    for (const line of may.length === 0 ? ['no permissions'] : may) terminal.result(`  ${line}`);
  }
}
