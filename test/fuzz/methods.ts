import type protobuf from 'protobufjs';
import { methodsOf, ownProtos } from '../cluster/wire/protos.ts';
import { sized, testSeed } from '../support/size.ts';
import type { FuzzedMethod } from './member.ts';

/** Of each method. */
export const [count, seed] = [sized(5, 100), testSeed];

/** What it takes to change the members, and to leave the state for good, is not left to chance here. */
const spared = new Set(['/etcdserverpb.Auth/AuthDisable']);

/** Until they hold what others hold. */
const queues = new Set(['/v3lockpb.Lock/Lock', '/v3electionpb.Election/Campaign']);

export const methods: readonly FuzzedMethod[] = methodsOf(ownProtos)
  .filter(({ path }) => !path.startsWith('/quorate.') && !spared.has(path))
  .map(({ path, requestStream, responseStream }) => {
    return { path, mayWait: requestStream || responseStream || queues.has(path) };
  });

export function requestType(path: string): protobuf.Type {
  const [, service = '', method = ''] = path.split('/');
  const { requestType } = ownProtos.lookupService(service).methods[method] ?? {};
  return ownProtos.lookupService(service).lookupType(requestType ?? '');
}

/** Nobody who sends something is told that something went wrong inside. */
export const ourFault = /internal error|undefined|(?<!not )null|TypeError|RangeError|Assertion/;
