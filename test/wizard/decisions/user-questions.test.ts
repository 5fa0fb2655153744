import test from 'ava';
import type { TextQuestion } from '../../../wizard/ui/cli/prompts/question.ts';
import { invitationDialogue } from '../../../wizard/ui/cli/prompts/user-dialogues.ts';
import { otherSetups } from '../../../wizard/ui/interview/questions/other-setups.ts';
import { createPlan } from './fixtures.ts';

test('the menu invites a user who has a local kit, and does not propose their name', async (t) => {
  const plan = createPlan({ access: { users: [{ name: 'ann', roles: ['root'] }] } });
  const name = invitationDialogue(plan).questions[0] as TextQuestion;
  t.is(name.default, '');
  t.is(await name.check('ann'), undefined);
  t.truthy(await name.check(''));
});

test('adoption refuses an endpoint without TLS at once, and asks for no key without a certificate', async (t) => {
  const [adoption] = otherSetups;
  const endpoint = adoption?.questions[0] as TextQuestion;
  t.regex((await endpoint.check('http://127.0.0.1:2379'))?.hint ?? '', /snapshot restore/);
  t.true(adoption?.skips?.('key', { cert: '' }));
  t.false(adoption?.skips?.('key', { cert: 'root.crt' }));
});
