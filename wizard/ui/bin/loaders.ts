// Imports each command's code when it runs. This is not part of the catalogue, because the code takes its types from
// there.

import type { ExitCode } from '../../util/errors/errors.js';
import { version } from '../../version.js';
import type { CommandName, Options } from '../cli/catalogue/options.js';
import type { Context, GlobalOptions, Operands, ParsedCommand } from '../cli/command.js';
import type { CommandResult } from '../cli/result.js';

/** A command's entry point. One that prints as it goes returns only its exit code, or nothing for success. */
type Run<Given> = (
  context: Context,
  given: Given,
  operands: Operands,
) => Promise<CommandResult | ExitCode> | Promise<void>;

const loaders: { readonly [Name in CommandName]: () => Promise<Run<Options<Name>>> } = {
  init: async () => (await import('../interview/init.js')).initCommand,
  adopt: async () => (await import('../cli/commands/adopt.js')).adoptCommand,
  plan: async () => (await import('../cli/commands/plan.js')).planCommand,
  apply: async () => (await import('../cli/commands/apply.js')).applyCommand,
  up: async () => (await import('../cli/commands/up.js')).upCommand,
  down: async () => (await import('../cli/commands/up.js')).downCommand,
  restart: async () => (await import('../cli/commands/restart.js')).restartCommand,
  status: async () => (await import('../cli/commands/status.js')).statusCommand,
  doctor: async () => (await import('../cli/commands/doctor.js')).doctorCommand,
  deploy: async () => (await import('../cli/commands/deploy.js')).deployCommand,
  bootstrap: async () => (await import('../cli/commands/bootstrap.js')).bootstrapCommand,
  upkeep: async () => (await import('../cli/commands/upkeep.js')).upkeepCommand,
  recover: async () => (await import('../cli/commands/recover/recover.js')).recoverCommand,
  pull: async () => (await import('../cli/commands/pull.js')).pullCommand,
  logs: async () => (await import('../cli/commands/maintenance.js')).logsCommand,
  compact: async () => (await import('../cli/commands/maintenance.js')).compactCommand,
  defrag: async () => (await import('../cli/commands/maintenance.js')).defragCommand,
  monitoring: async () => (await import('../cli/commands/monitoring.js')).monitoringCommand,
  kubeadm: async () => (await import('../cli/commands/kubeadm.js')).kubeadmCommand,
  program: async () => (await import('../cli/commands/program.js')).packReleaseCommand,
  completion: async () => (await import('../cli/commands/completion.js')).completionCommand,
  'access plan': async () => (await import('../cli/commands/access/plan.js')).accessPlanCommand,
  'access apply': async () => (await import('../cli/commands/access/plan.js')).accessApplyCommand,
  'access export': async () => (await import('../cli/commands/access/explain.js')).exportAccess,
  'access explain': async () => (await import('../cli/commands/access/explain.js')).accessExplainCommand,
  'access denied': async () => (await import('../cli/commands/access/denied.js')).accessDeniedCommand,
  'access requests': async () => (await import('../cli/commands/portal/decisions.js')).listAccessRequests,
  'access history': async () => (await import('../cli/commands/access/history.js')).accessHistoryCommand,
  'access matrix': async () => (await import('../cli/commands/access/explain.js')).accessMatrixCommand,
  'cert issue': async () => (await import('../cli/commands/cert/issue.js')).certIssueCommand,
  'cert list': async () => (await import('../cli/commands/cert/list.js')).certListCommand,
  'cert show': async () => (await import('../cli/commands/cert/show.js')).certShowCommand,
  'cert revoke': async () => (await import('../cli/commands/cert/revoke.js')).certRevokeCommand,
  'cert crl': async () => (await import('../cli/commands/cert/revoke.js')).certCrlCommand,
  'cert renew': async () => (await import('../cli/commands/cert/renew.js')).certRenewCommand,
  'cert rotate-ca': async () => (await import('../cli/commands/cert/rotate-ca.js')).rotateCa,
  'cert export': async () => (await import('../cli/commands/cert/export.js')).exportCertificate,
  'cert passphrase': async () => (await import('../cli/commands/cert/authority.js')).certPassphraseCommand,
  'cert ca-import': async () => (await import('../cli/commands/cert/authority.js')).caImportCommand,
  'cert ca-request': async () => (await import('../cli/commands/cert/authority.js')).caRequestCommand,
  'cert ca-install': async () => (await import('../cli/commands/cert/authority.js')).caInstallCommand,
  'cert verify': async () => (await import('../cli/commands/cert/verify.js')).certVerifyCommand,
  'cert lint': async () => (await import('../cli/commands/cert/lint.js')).certLintCommand,
  'kv get': async () => (await import('../cli/commands/kv/keys.js')).kvGetCommand,
  'kv put': async () => (await import('../cli/commands/kv/keys.js')).kvPutCommand,
  'kv del': async () => (await import('../cli/commands/kv/keys.js')).kvDelCommand,
  'kv watch': async () => (await import('../cli/commands/kv/keys.js')).kvWatchCommand,
  'member list': async () => (await import('../cli/commands/member/members.js')).listMembersCommand,
  'member add': async () => (await import('../cli/commands/member/members.js')).addMemberCommand,
  'member remove': async () => (await import('../cli/commands/member/members.js')).removeMemberCommand,
  'member replace': async () => (await import('../cli/commands/member/members.js')).replaceMemberCommand,
  invite: async () => (await import('../cli/commands/portal/invite.js')).inviteCommand,
  portal: async () => (await import('../cli/commands/portal/portal.js')).runPortalCommand,
  'portal admin': async () => (await import('../cli/commands/portal/admin.js')).portalAdminCommand,
  'portal check': async () => (await import('../cli/commands/portal/check.js')).checkSsoCommand,
  join: async () => (await import('../cli/commands/portal/join.js')).joinCommand,
  'device list': async () => (await import('../cli/commands/portal/devices.js')).deviceListCommand,
  'device revoke': async () => (await import('../cli/commands/portal/devices.js')).deviceRevokeCommand,
  'role add': async () => (await import('../cli/commands/role/roles.js')).roleAddCommand,
  'role list': async () => (await import('../cli/commands/role/roles.js')).roleListCommand,
  'role grant': async () => (await import('../cli/commands/role/roles.js')).roleGrantCommand,
  'role revoke': async () => (await import('../cli/commands/role/roles.js')).roleRevokeCommand,
  'role remove': async () => (await import('../cli/commands/role/roles.js')).roleRemoveCommand,
  'snapshot save': async () => (await import('../cli/commands/snapshot/save.js')).snapshotSaveCommand,
  'snapshot list': async () => (await import('../cli/commands/snapshot/list.js')).snapshotListCommand,
  'snapshot status': async () => (await import('../cli/commands/snapshot/save.js')).snapshotStatusCommand,
  'snapshot restore': async () => (await import('../cli/commands/snapshot/restore.js')).snapshotRestoreCommand,
  'user add': async () => (await import('../cli/commands/user/add.js')).userAddCommand,
  'user grant': async () => (await import('../cli/commands/user/grant.js')).userGrantCommand,
  'user revoke': async () => (await import('../cli/commands/user/grant.js')).userRevokeCommand,
  'user remove': async () => (await import('../cli/commands/user/remove.js')).userRemoveCommand,
  'user export': async () => (await import('../cli/commands/user/export.js')).userExportCommand,
  'user reset': async () => (await import('../cli/commands/user/reset.js')).userResetCommand,
  env: async () => (await import('../cli/commands/env.js')).envCommand,
  'user passwd': async () => (await import('../cli/commands/user/passwd.js')).userPasswdCommand,
  'user list': async () => (await import('../cli/commands/user/list.js')).userListCommand,
  'user show': async () => (await import('../cli/commands/user/show.js')).userShowCommand,
  'user renew': async () => (await import('../cli/commands/user/renew.js')).userRenewCommand,
  'user request': async () => (await import('../cli/commands/user/kit.js')).userRequestCommand,
  'user approve': async () => (await import('../cli/commands/user/approve.js')).userApproveCommand,
  'user reject': async () => (await import('../cli/commands/portal/decisions.js')).rejectAccessRequest,
  'user kit': async () => (await import('../cli/commands/user/kit.js')).userKitCommand,
  // Reached only with other options; main.ts handles a bare version request.
  version:
    async () =>
    async ({ terminal }) =>
      terminal.result(version()),
};

/** The caller must pass the options that it parsed with this command's catalogue entry. */
export const loadCommand = ({ name }: ParsedCommand): Promise<Run<GlobalOptions>> =>
  loaders[name as CommandName]() as Promise<Run<GlobalOptions>>;
