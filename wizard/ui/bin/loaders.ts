// Imports each command's code when it runs. This is not part of the catalogue, because the code takes its types from
// there.

import type { ExitCode } from '../../util/errors/errors.ts';
import { version } from '../../version.ts';
import type { CommandName, Options } from '../cli/catalogue/options.ts';
import type { Context, GlobalOptions, Operands, ParsedCommand } from '../cli/command.ts';
import type { CommandResult } from '../cli/result.ts';

/**
 * The commands that can hold a dialogue, relay lines or run until they are stopped. They print as they go, and return
 * only their exit code. All others return their result.
 */
type StreamingCommand = 'init' | 'up' | 'logs' | 'kv watch' | 'portal' | 'user renew';

/** A command's entry point. */
type Run<Given, Returned> = (context: Context, given: Given, operands: Operands) => Promise<Returned>;

type Loader<Name extends CommandName> = () => Promise<
  Run<Options<Name>, Name extends StreamingCommand ? ExitCode : CommandResult>
>;

const loaders: { readonly [Name in CommandName]: Loader<Name> } = {
  init: async () => (await import('../interview/init.ts')).initCommand,
  adopt: async () => (await import('../cli/commands/adopt.ts')).adoptCommand,
  plan: async () => (await import('../cli/commands/plan.ts')).planCommand,
  apply: async () => (await import('../cli/commands/apply.ts')).applyCommand,
  up: async () => (await import('../cli/commands/up.ts')).upCommand,
  down: async () => (await import('../cli/commands/up.ts')).downCommand,
  restart: async () => (await import('../cli/commands/restart.ts')).restartCommand,
  status: async () => (await import('../cli/commands/status.ts')).statusCommand,
  doctor: async () => (await import('../cli/commands/doctor.ts')).doctorCommand,
  deploy: async () => (await import('../cli/commands/deploy.ts')).deployCommand,
  bootstrap: async () => (await import('../cli/commands/bootstrap.ts')).bootstrapCommand,
  upkeep: async () => (await import('../cli/commands/upkeep.ts')).upkeepCommand,
  recover: async () => (await import('../cli/commands/recover/recover.ts')).recoverCommand,
  pull: async () => (await import('../cli/commands/pull.ts')).pullCommand,
  logs: async () => (await import('../cli/commands/maintenance.ts')).logsCommand,
  compact: async () => (await import('../cli/commands/maintenance.ts')).compactCommand,
  defrag: async () => (await import('../cli/commands/maintenance.ts')).defragCommand,
  monitoring: async () => (await import('../cli/commands/monitoring.ts')).monitoringCommand,
  kubeadm: async () => (await import('../cli/commands/kubeadm.ts')).kubeadmCommand,
  program: async () => (await import('../cli/commands/program.ts')).packReleaseCommand,
  completion: async () => (await import('../cli/commands/completion.ts')).completionCommand,
  'access plan': async () => (await import('../cli/commands/access/plan.ts')).accessPlanCommand,
  'access apply': async () => (await import('../cli/commands/access/plan.ts')).accessApplyCommand,
  'access export': async () => (await import('../cli/commands/access/explain.ts')).exportAccess,
  'access explain': async () => (await import('../cli/commands/access/explain.ts')).accessExplainCommand,
  'access denied': async () => (await import('../cli/commands/access/denied.ts')).accessDeniedCommand,
  'access requests': async () => (await import('../cli/commands/portal/decisions.ts')).listAccessRequests,
  'access history': async () => (await import('../cli/commands/access/history.ts')).accessHistoryCommand,
  'access matrix': async () => (await import('../cli/commands/access/explain.ts')).accessMatrixCommand,
  'cert issue': async () => (await import('../cli/commands/cert/issue.ts')).certIssueCommand,
  'cert list': async () => (await import('../cli/commands/cert/list.ts')).certListCommand,
  'cert show': async () => (await import('../cli/commands/cert/show.ts')).certShowCommand,
  'cert revoke': async () => (await import('../cli/commands/cert/revoke.ts')).certRevokeCommand,
  'cert crl': async () => (await import('../cli/commands/cert/revoke.ts')).certCrlCommand,
  'cert renew': async () => (await import('../cli/commands/cert/renew.ts')).certRenewCommand,
  'cert rotate-ca': async () => (await import('../cli/commands/cert/rotate-ca.ts')).rotateCa,
  'cert export': async () => (await import('../cli/commands/cert/export.ts')).exportCertificate,
  'cert passphrase': async () => (await import('../cli/commands/cert/authority.ts')).certPassphraseCommand,
  'cert ca-import': async () => (await import('../cli/commands/cert/authority.ts')).caImportCommand,
  'cert ca-request': async () => (await import('../cli/commands/cert/authority.ts')).caRequestCommand,
  'cert ca-install': async () => (await import('../cli/commands/cert/authority.ts')).caInstallCommand,
  'cert verify': async () => (await import('../cli/commands/cert/verify.ts')).certVerifyCommand,
  'cert lint': async () => (await import('../cli/commands/cert/lint.ts')).certLintCommand,
  'kv get': async () => (await import('../cli/commands/kv/keys.ts')).kvGetCommand,
  'kv put': async () => (await import('../cli/commands/kv/keys.ts')).kvPutCommand,
  'kv del': async () => (await import('../cli/commands/kv/keys.ts')).kvDelCommand,
  'kv watch': async () => (await import('../cli/commands/kv/keys.ts')).kvWatchCommand,
  'member list': async () => (await import('../cli/commands/member/members.ts')).listMembersCommand,
  'member add': async () => (await import('../cli/commands/member/members.ts')).addMemberCommand,
  'member remove': async () => (await import('../cli/commands/member/members.ts')).removeMemberCommand,
  'member replace': async () => (await import('../cli/commands/member/members.ts')).replaceMemberCommand,
  invite: async () => (await import('../cli/commands/portal/invite.ts')).inviteCommand,
  portal: async () => (await import('../cli/commands/portal/portal.ts')).runPortalCommand,
  'portal admin': async () => (await import('../cli/commands/portal/admin.ts')).portalAdminCommand,
  'portal check': async () => (await import('../cli/commands/portal/check.ts')).checkSsoCommand,
  join: async () => (await import('../cli/commands/portal/join.ts')).joinCommand,
  'device list': async () => (await import('../cli/commands/portal/devices.ts')).deviceListCommand,
  'device revoke': async () => (await import('../cli/commands/portal/devices.ts')).deviceRevokeCommand,
  'role add': async () => (await import('../cli/commands/role/roles.ts')).roleAddCommand,
  'role list': async () => (await import('../cli/commands/role/roles.ts')).roleListCommand,
  'role grant': async () => (await import('../cli/commands/role/roles.ts')).roleGrantCommand,
  'role revoke': async () => (await import('../cli/commands/role/roles.ts')).roleRevokeCommand,
  'role remove': async () => (await import('../cli/commands/role/roles.ts')).roleRemoveCommand,
  'snapshot save': async () => (await import('../cli/commands/snapshot/save.ts')).snapshotSaveCommand,
  'snapshot list': async () => (await import('../cli/commands/snapshot/list.ts')).snapshotListCommand,
  'snapshot status': async () => (await import('../cli/commands/snapshot/save.ts')).snapshotStatusCommand,
  'snapshot restore': async () => (await import('../cli/commands/snapshot/restore.ts')).snapshotRestoreCommand,
  'user add': async () => (await import('../cli/commands/user/add.ts')).userAddCommand,
  'user grant': async () => (await import('../cli/commands/user/grant.ts')).userGrantCommand,
  'user revoke': async () => (await import('../cli/commands/user/grant.ts')).userRevokeCommand,
  'user remove': async () => (await import('../cli/commands/user/remove.ts')).userRemoveCommand,
  'user export': async () => (await import('../cli/commands/user/export.ts')).userExportCommand,
  'user reset': async () => (await import('../cli/commands/user/reset.ts')).userResetCommand,
  env: async () => (await import('../cli/commands/env.ts')).envCommand,
  'user passwd': async () => (await import('../cli/commands/user/passwd.ts')).userPasswdCommand,
  'user list': async () => (await import('../cli/commands/user/list.ts')).userListCommand,
  'user show': async () => (await import('../cli/commands/user/show.ts')).userShowCommand,
  'user renew': async () => (await import('../cli/commands/user/renew.ts')).userRenewCommand,
  'user request': async () => (await import('../cli/commands/user/kit.ts')).userRequestCommand,
  'user approve': async () => (await import('../cli/commands/user/approve.ts')).userApproveCommand,
  'user reject': async () => (await import('../cli/commands/portal/decisions.ts')).rejectAccessRequest,
  'user kit': async () => (await import('../cli/commands/user/kit.ts')).userKitCommand,
  // Reached only with other options; main.ts handles a bare version request.
  version:
    async () =>
    async ({ terminal }) => ({ text: () => terminal.result(version()) }),
};

/** The caller must pass the options that it parsed with this command's catalogue entry. */
export async function loadCommand({ name }: ParsedCommand): Promise<Run<GlobalOptions, CommandResult>> {
  const run = (await loaders[name as CommandName]()) as Run<GlobalOptions, CommandResult | ExitCode>;
  return async (...args) => {
    const result = await run(...args);
    return typeof result === 'number' ? { exitCode: result } : result;
  };
}
