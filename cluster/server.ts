// The public interface of cluster/ for running a member (`#cluster/server`). Separate, so that a client need not load
// the server.
export { etcdVersion } from './api/version.js';
export {
  type FlagFinding,
  type FlagGroup,
  type FlagHelp,
  flagHelp,
  loadConfigFile,
  type MemberConfig,
  readMemberConfig,
} from './config/index.js';
export { ClusterError } from './errors.js';
export { preloadLazyModules } from './member/late-code.js';
export { openLogger } from './member/logs/log-outputs.js';
export { Member, type MemberOptions } from './member/member.js';
export { readTlsPair } from './tls/pair.js';
export { defaultTlsProtocol } from './tls/protocol.js';
