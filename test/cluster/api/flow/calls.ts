import type { ClientHttp2Session, ClientHttp2Stream } from 'node:http2';
import type { ExecutionContext } from 'ava';
import { etcdserverpb } from '../../../../cluster/wire/generated/messages.js';
import { kvMethods } from '../../../../cluster/wire/services.ts';
import type { TestFront } from '../http/front.ts';
import { framed, openSession, type RawCall } from '../raw-calls.ts';

export const connectTo = (t: ExecutionContext, front: TestFront): ClientHttp2Session =>
  openSession(t, { ...front, endpoint: front.url });

export const rangeCall = (request: etcdserverpb.RangeRequest.$Properties): RawCall => ({
  path: kvMethods.range.path,
  chunks: [framed(etcdserverpb.RangeRequest.encode(request).finish())],
});

export const putCall = (request: etcdserverpb.PutRequest.$Properties): RawCall => ({
  path: kvMethods.put.path,
  chunks: [framed(etcdserverpb.PutRequest.encode(request).finish())],
});

/** Sends a request, and leaves its response unread. */
export function sendOnly(session: ClientHttp2Session, { path, chunks = [] }: RawCall): ClientHttp2Stream {
  const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
  return session
    .request(headers)
    .on('error', () => undefined)
    .end(Buffer.concat(chunks));
}
