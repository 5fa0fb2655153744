import test from 'ava';
import { withOutput } from '../../../../wizard/members/runtime/ssh/failures.ts';

test("OpenSSH's post-quantum notice is not shown as the reason of a failed login", (t) => {
  const output = `** WARNING: connection is not using a post-quantum key exchange algorithm.
** This session may be vulnerable to "store now, decrypt later" attacks.
** The server may need to be upgraded. See https://openssh.com/pq.html
me@h1: Permission denied (publickey).`;
  t.is(withOutput('h1 refuses the login', output), 'h1 refuses the login: me@h1: Permission denied (publickey).');
});
