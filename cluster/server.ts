// The public interface of cluster/ for running a member (`#cluster/server`). Separate, so that a client need not load
// the server.
export { etcdVersion } from './api/version.ts';
export {
  type FlagFinding,
  type FlagGroup,
  type FlagHelp,
  flagHelp,
  loadConfigFile,
  type MemberConfig,
  readMemberConfig,
} from './config/index.ts';
export { ClusterError } from './errors.ts';
export { preloadLazyModules } from './member/late-code.ts';
export { openLogger } from './member/logs/log-outputs.ts';
export { Member, type MemberOptions } from './member/member.ts';
export { readTlsPair } from './tls/pair.ts';
export { defaultTlsProtocol } from './tls/protocol.ts';
