import { engineFor } from '../../../engine/engines.js';
import { changeUserRole, type RoleChange } from '../../../operations/users/user-roles.js';
import type { Plan } from '../../../plan/plan.js';
import { printable } from '../../../shown.js';
import { jobOf } from '../apply.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';
import { sayWhoEndsIt, untilOption, untilWords } from '../until.js';

/** etcd checks permissions only when a watch starts. */
export function sayOpenWatches({ terminal }: Context, plan: Plan): void {
  if (!engineFor(plan).closesRevokedConnections)
    terminal.say('watches that are open continue until their connection closes');
}

async function change(context: Context, given: Options, kind: RoleChange['kind']): Promise<Plan> {
  const { terminal } = context;
  const { name: user = '', roles = [] } = given;
  const until = untilOption(given, context.now());
  let held: readonly string[] = [];
  for (const role of roles) {
    held = await changeUserRole(jobOf(context), await readPlan(context), { user, role, kind, until });
    const what =
      kind === 'granted'
        ? `granted user ${user} role ${printable(role)}`
        : `revoked role ${printable(role)} from user ${user}`;
    terminal.say(until === undefined ? what : `${what} ${untilWords(until)}`);
  }
  if (given.json === true) terminal.json({ name: user, roles: held, until });
  else terminal.say(`roles of ${user}: ${held.map(printable).join(', ') || '(none)'}`);
  return readPlan(context);
}

/** `quorate user grant` */
export async function grant(context: Context, given: Options): Promise<void> {
  const plan = await change(context, given, 'granted');
  if (given.until !== undefined) await sayWhoEndsIt(context, plan);
}

/** `quorate user revoke` */
export async function revoke(context: Context, given: Options): Promise<void> {
  sayOpenWatches(context, await change(context, given, 'revoked'));
}
