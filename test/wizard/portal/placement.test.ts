import test from 'ava';
import { portalPlacementAdvice } from '../../../wizard/operations/portal/placement.ts';
import { parsePlan } from '../../../wizard/plan/parse.ts';

function adviceFor(host: string, portal: object): Promise<string | undefined> {
  const source = { version: 1, cluster: { name: 'demo', run: 'systemd' }, members: [{ name: 'm1', host }], portal };
  return portalPlacementAdvice(parsePlan(source, 'a test').plan);
}

test("a portal at a remote member's address needs portal.member", async (t) => {
  const host = '203.0.113.7';
  t.regex(String(await adviceFor(host, { host })), /set portal\.member to m1/);
  t.is(await adviceFor(host, { host, member: 'm1' }), undefined);
  t.is(await adviceFor(host, { host: '203.0.113.8' }), undefined);
  t.is(await adviceFor('127.0.0.1', { host: '127.0.0.1' }), undefined);
});
