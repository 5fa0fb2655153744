import test from 'ava';
import { findAddedAccess } from '../../../wizard/plan/added-access.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';

const key = 'age1sakaqsms4s0syu4l9xy8sp7k9dsr73h9d7q0gun689jhy4zk6d6ssmynvk';

const base = `version: 1
cluster: { name: demo, run: systemd }
members: [{ name: m1, host: 10.0.0.1 }]
access:
  roles:
    - { name: shop, permissions: [{ access: read, prefix: /shop/ }] }
    - { name: cart, permissions: [{ access: read, key: /shop/cart }] }
  users:
    - { name: ann, roles: [shop], until: { shop: 2090-01-31 } }
    - { name: bob, roles: [root] }
    - { name: cy, roles: [shop] }
portal:
  host: 10.0.0.1
  signIn: { issuer: 'https://login.example', clientId: q, roles: { staff: [cart] }, blocked: [eve] }
`;

const rows: readonly (readonly [from: string, to: string, added: readonly string[]])[] = [
  ['prefix: /shop/', 'prefix: /shop/a/', []],
  ['prefix: /shop/', 'prefix: /shop', ['access.roles[shop]']],
  ['prefix: /shop/', "prefix: ''", ['access.roles[shop]']],
  ['read, prefix', 'readwrite, prefix', ['access.roles[shop]']],
  ['key: /shop/cart', 'prefix: /shop/cart', ['access.roles[cart]']],
  ['2090', '2089', []],
  ['2090', '2091', ['access.users[ann]']],
  ['ann, roles: [shop]', 'ann, roles: [shop, cart]', ['access.users[ann]']],
  ['cy, roles: [shop]', 'cy, roles: [cart]', []],
  ['cy, roles: [shop]', 'cy, roles: [root]', ['access.users[cy]']],
  ['roles: [root]', 'roles: [shop]', []],
  ['name: bob', 'name: bea', ['access.users[bea]']],
  ['name: bob', 'name: bob, password: true', ['access.users[bob]']],
  ['name: bob', `name: bob, recipient: ${key}`, ['access.users[bob]']],
  ['access:\n', `admins: [{ name: kim, key: ${key} }]\naccess:\n`, ['admins']],
  ['10.0.0.1 }', '10.0.0.1 }, { name: m2, host: 10.0.0.2 }', ['members']],
  ['staff: [cart]', 'staff: [shop]', ['portal.signIn']],
  ['[eve]', '[]', ['portal.signIn.blocked']],
];

const planOf = (text: string) => parsePlanText(text, 'quorate.yaml').plan;

for (const [from, to, added] of rows)
  test(`replacing ${JSON.stringify(from)} with ${JSON.stringify(to)} adds ${added.join() || 'no access'}`, (t) => {
    t.deepEqual(findAddedAccess(planOf(base), planOf(base.replace(from, to))), added);
  });
