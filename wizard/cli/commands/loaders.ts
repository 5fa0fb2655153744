// Imports each command's code when it runs. This is not part of the catalogue, because the code takes its types from there.

import type { ExitCode } from '../../errors/errors.js';
import { version } from '../../version.js';
import type { Context, GlobalOptions, Operands, ParsedCommand } from './command.js';
import type { CommandName, Options } from './options.js';

/** A command's entry point. Returning no exit code means success. */
type Run<Given> = (context: Context, given: Given, operands: Operands) => Promise<ExitCode> | Promise<void>;

const loaders: { readonly [Name in CommandName]: () => Promise<Run<Options<Name>>> } = {
  init: async () => (await import('./setup/init.js')).initCommand,
  adopt: async () => (await import('./adopt.js')).adoptCommand,
  plan: async () => (await import('./plan.js')).planCommand,
  apply: async () => (await import('./apply.js')).applyCommand,
  up: async () => (await import('./up.js')).upCommand,
  down: async () => (await import('./up.js')).downCommand,
  status: async () => (await import('./status.js')).statusCommand,
  doctor: async () => (await import('./doctor.js')).doctorCommand,
  deploy: async () => (await import('./deploy.js')).deployCommand,
  bootstrap: async () => (await import('./bootstrap.js')).bootstrapCommand,
  upkeep: async () => (await import('./upkeep.js')).upkeepCommand,
  recover: async () => (await import('./recover/recover.js')).recoverCommand,
  pull: async () => (await import('./pull.js')).pullCommand,
  logs: async () => (await import('./maintenance.js')).logsCommand,
  compact: async () => (await import('./maintenance.js')).compactCommand,
  defrag: async () => (await import('./maintenance.js')).defragCommand,
  monitoring: async () => (await import('./monitoring.js')).monitoringCommand,
  kubeadm: async () => (await import('./kubeadm.js')).kubeadmCommand,
  program: async () => (await import('./program.js')).packReleaseCommand,
  completion: async () => (await import('./completion.js')).completionCommand,
  'access plan': async () => (await import('./access/plan.js')).accessPlanCommand,
  'access apply': async () => (await import('./access/plan.js')).accessApplyCommand,
  'access export': async () => (await import('./access/look.js')).exportAccess,
  'access explain': async () => (await import('./access/look.js')).accessExplainCommand,
  'access denied': async () => (await import('./access/denied.js')).accessDeniedCommand,
  'access requests': async () => (await import('./portal/decisions.js')).listAccessRequests,
  'access history': async () => (await import('./access/history.js')).accessHistoryCommand,
  'access matrix': async () => (await import('./access/look.js')).accessMatrixCommand,
  'cert issue': async () => (await import('./cert/issue.js')).certIssueCommand,
  'cert list': async () => (await import('./cert/list.js')).certListCommand,
  'cert show': async () => (await import('./cert/show.js')).certShowCommand,
  'cert revoke': async () => (await import('./cert/revoke.js')).certRevokeCommand,
  'cert crl': async () => (await import('./cert/revoke.js')).certCrlCommand,
  'cert renew': async () => (await import('./cert/renew.js')).certRenewCommand,
  'cert rotate-ca': async () => (await import('./cert/rotate-ca.js')).rotateCa,
  'cert export': async () => (await import('./cert/export.js')).exportCertificate,
  'cert passphrase': async () => (await import('./cert/authority.js')).certPassphraseCommand,
  'cert ca-import': async () => (await import('./cert/authority.js')).caImportCommand,
  'cert ca-request': async () => (await import('./cert/authority.js')).caRequestCommand,
  'cert ca-install': async () => (await import('./cert/authority.js')).caInstallCommand,
  'cert verify': async () => (await import('./cert/verify.js')).certVerifyCommand,
  'cert lint': async () => (await import('./cert/lint.js')).certLintCommand,
  'kv get': async () => (await import('./kv/keys.js')).kvGetCommand,
  'kv put': async () => (await import('./kv/keys.js')).kvPutCommand,
  'kv del': async () => (await import('./kv/keys.js')).kvDelCommand,
  'kv watch': async () => (await import('./kv/keys.js')).kvWatchCommand,
  'member list': async () => (await import('./member/members.js')).listMembersCommand,
  'member add': async () => (await import('./member/members.js')).addMemberCommand,
  'member remove': async () => (await import('./member/members.js')).removeMemberCommand,
  'member replace': async () => (await import('./member/members.js')).replaceMemberCommand,
  invite: async () => (await import('./portal/invite.js')).inviteCommand,
  portal: async () => (await import('./portal/portal.js')).runPortalCommand,
  'portal admin': async () => (await import('./portal/admin.js')).portalAdminCommand,
  'portal check': async () => (await import('./portal/check.js')).checkSsoCommand,
  join: async () => (await import('./portal/join.js')).joinCommand,
  'device list': async () => (await import('./portal/devices.js')).deviceListCommand,
  'device revoke': async () => (await import('./portal/devices.js')).deviceRevokeCommand,
  'role add': async () => (await import('./role/roles.js')).roleAddCommand,
  'role list': async () => (await import('./role/roles.js')).roleListCommand,
  'role grant': async () => (await import('./role/roles.js')).roleGrantCommand,
  'role revoke': async () => (await import('./role/roles.js')).roleRevokeCommand,
  'role remove': async () => (await import('./role/roles.js')).roleRemoveCommand,
  'snapshot save': async () => (await import('./snapshot/save.js')).snapshotSaveCommand,
  'snapshot list': async () => (await import('./snapshot/list.js')).snapshotListCommand,
  'snapshot status': async () => (await import('./snapshot/save.js')).snapshotStatusCommand,
  'snapshot restore': async () => (await import('./snapshot/restore.js')).snapshotRestoreCommand,
  'user add': async () => (await import('./user/add.js')).userAddCommand,
  'user grant': async () => (await import('./user/grant.js')).userGrantCommand,
  'user revoke': async () => (await import('./user/grant.js')).userRevokeCommand,
  'user remove': async () => (await import('./user/remove.js')).userRemoveCommand,
  'user list': async () => (await import('./user/list.js')).userListCommand,
  'user show': async () => (await import('./user/show.js')).userShowCommand,
  'user renew': async () => (await import('./user/renew.js')).userRenewCommand,
  'user request': async () => (await import('./user/kit.js')).userRequestCommand,
  'user approve': async () => (await import('./user/add.js')).userApproveCommand,
  'user reject': async () => (await import('./portal/decisions.js')).rejectAccessRequest,
  'user kit': async () => (await import('./user/kit.js')).userKitCommand,
  // Reached only with other options; main.ts handles a bare version request.
  version:
    async () =>
    async ({ terminal }) =>
      terminal.result(version()),
};

/** The caller must pass the options that it parsed with this command's catalogue entry. */
export const loadCommand = ({ name }: ParsedCommand): Promise<Run<GlobalOptions>> =>
  loaders[name as CommandName]() as Promise<Run<GlobalOptions>>;
