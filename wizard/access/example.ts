import { keyFromLatin1, keysWithPrefix } from '#cluster';
import type { Kit } from '#templates';
import type { EffectivePermissions } from '../members/client/permissions.ts';

/** Returns an example of a key or prefix that these permissions allow reading, and that a user can type. */
export function readableExample({ read }: EffectivePermissions): Kit['example'] {
  const examples = read.map(({ from, to }) => {
    const start = keyFromLatin1(from);
    const { end = Buffer.alloc(0) } = keysWithPrefix(start);
    return { key: start.toString(), isPrefix: to === undefined || keyFromLatin1(to).equals(end) };
  });
  // Skip keys with invisible characters or with U+FFFD, which stands for bytes that are not UTF-8.
  return examples.find(({ key }) => /^[^\p{C}\uFFFD]+$/u.test(key));
}
