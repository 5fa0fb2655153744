import test from 'ava';
import { ResponseBodyError } from 'openid-client';
import { isTokenRejected } from '../../../../wizard/portal/enrolment/sign-in/provider-errors.ts';

for (const [status, error, isRejected] of [
  [400, 'invalid_grant', true],
  [400, 'invalid_request', true],
  [403, 'invalid_request', false],
  [403, 'invalid_grant', true],
  [403, 'access_denied', true],
  [401, 'invalid_client', false],
] as const)
  test(`${status} ${error} ${isRejected ? 'rejects the refresh token' : 'is an outage'}`, async (t) => {
    const response = new Response(null, { status });
    t.is(await isTokenRejected(new ResponseBodyError('refused', { cause: { error }, response })), isRejected);
  });
