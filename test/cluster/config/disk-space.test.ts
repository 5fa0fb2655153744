import test from 'ava';
import { requiredDiskBytes } from '#cluster/settings';

const gibibyte = 1024 ** 3;

test('the disk space for a quota is the documented one', (t) => {
  t.is(requiredDiskBytes(), 6.5 * gibibyte);
  t.is(requiredDiskBytes(8 * gibibyte), 24.5 * gibibyte);
  t.is(requiredDiskBytes(gibibyte / 8), gibibyte);
  t.is(requiredDiskBytes(-1), undefined);
});
