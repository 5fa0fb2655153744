import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { parsePlan, parsePlanText } from '../../../wizard/plan/parse.ts';
import { printPlan } from '../../../wizard/plan/print.ts';
import { WizardError } from '../../../wizard/util/errors/errors.ts';
import { formatPlanFinding } from '../../../wizard/util/errors/finding.ts';
import { plannedCluster } from '../../support/local-cluster.ts';

const planWith = (signIn: object): object => ({
  version: 1,
  cluster: { name: 'demo' },
  members: [{ name: 'm1', host: '10.0.0.1' }],
  access: { roles: [{ name: 'writer' }] },
  portal: { host: 'db1', signIn },
});

const right = { issuer: 'https://login.example.org/realms/staff', clientId: 'quorate', roles: { dev: ['writer'] } };

test('a plan with signIn is read, and printed so that it reads the same', (t) => {
  const { plan, warnings } = parsePlan(planWith(right), 'quorate.yaml');
  t.deepEqual(warnings, []);
  t.deepEqual(plan.portal?.signIn, { ...right, user: 'preferred_username', groups: 'groups' });
  t.deepEqual(parsePlanText(printPlan(plan), 'quorate.yaml').plan, plan);
});

const mistakes: Readonly<Record<string, { readonly signIn: object; readonly message: RegExp }>> = {
  'a role that the plan lacks': {
    signIn: { ...right, roles: { dev: ['writer', 'writre'] } },
    message: /portal\.signIn\.roles\.dev\[1\].*unknown role "writre"/,
  },
  'a role that is listed twice': {
    signIn: { ...right, roles: { dev: ['writer', 'writer'] } },
    message: /listed twice/,
  },
  'an issuer without TLS': { signIn: { ...right, issuer: 'http://login.example.org' }, message: /begins with https/ },
  'a secret in the plan': { signIn: { ...right, secret: 'hush' }, message: /unknown field/ },
};

for (const [what, { signIn, message }] of Object.entries(mistakes))
  test(`refused in signIn: ${what}`, (t) => {
    const error = t.throws(() => parsePlan(planWith(signIn), 'quorate.yaml'), { instanceOf: WizardError });
    t.regex(error.findings.map((each) => formatPlanFinding(each)).join('\n'), message);
  });

test("a job on a public platform needs a claim that names the project's owner", (t) => {
  const warningsFor = (issuer: string, claims: object): string => {
    const access = { users: [{ name: 'ci', roles: ['root'], key: 'portal' }] };
    const portal = { host: 'db1', jobs: [{ user: 'ci', issuer, audience: 'demo', claims }] };
    const { warnings } = parsePlan({ ...planWith(right), access, portal }, 'quorate.yaml');
    return warnings.flatMap(({ what }) => (what.includes('owners') ? what : [])).join();
  };
  const [github, gitlab] = ['https://token.actions.githubusercontent.com', 'https://gitlab.com/'];
  for (const claims of [
    { ref: 'refs/heads/main', environment: 'production' },
    { repository: 'example*' },
    { sub: 'repo:*/shop:*' },
  ])
    t.regex(warningsFor(github, claims), /gets no certificate/, JSON.stringify(claims));
  t.regex(warningsFor(gitlab, { ref: 'main' }), /gets no certificate/);
  for (const claims of [{ repository: 'example/*' }, { repository_owner_id: '17' }, { sub: 'repo:example/shop:*' }])
    t.is(warningsFor(github, claims), '');
  t.is(warningsFor('https://gitlab.example.org', { ref: 'main' }), '');
});

test('apply copies the client secret for the portal, and shows it nowhere', async (t) => {
  const cluster = await plannedCluster(t);
  const signIn = JSON.stringify({ ...right, secretFile: 'secret.txt' });
  cluster.writePlan((text) => `${text}portal: { host: localhost, signIn: ${signIn} }\n`);
  const missing = await cluster.run(['apply']);
  t.is(missing.code, 1);
  t.regex(missing.stderr, /secretFile: there is no file .*secret\.txt/);
  writeFileSync(cluster.at('secret.txt'), 'hush-1\n');
  const applied = await cluster.run(['apply', '--json']);
  t.is(applied.code, 0, applied.stderr);
  t.is(readFileSync(cluster.at('portal/sign-in.secret'), 'utf8'), 'hush-1\n');
  t.is(statSync(cluster.at('portal/sign-in.secret')).mode & 0o777, 0o600);
  writeFileSync(cluster.at('secret.txt'), 'hush-2\n');
  const shown = await cluster.run(['plan', '--offline']);
  t.regex(shown.stdout, /portal\/sign-in\.secret .*the original has changed/);
  t.is((await cluster.run(['apply'])).code, 0);
  t.is(readFileSync(cluster.at('portal/sign-in.secret'), 'utf8'), 'hush-2\n');
  // The original is not needed any more.
  rmSync(cluster.at('secret.txt'));
  t.is((await cluster.run(['plan', '--offline'])).code, 0);
  t.true(existsSync(cluster.at('portal/portal.json')));
  const told = [missing, applied, shown].map(({ stdout, stderr }) => stdout + stderr).join('');
  t.notRegex(told + readFileSync(cluster.at('portal/portal.json'), 'utf8'), /hush/);
});
