import test from 'ava';
import { fileDescriptorBudget } from '../../../cluster/member/client-ports.ts';

test('the connection limit leaves enough open files for the member, and a low limit causes a warning', (t) => {
  t.deepEqual(fileDescriptorBudget(20_000), { maxConnections: 19_744 });
  const { maxConnections, warning } = fileDescriptorBudget(1024);
  t.is(maxConnections, 768);
  t.regex(
    warning ?? '',
    /may open 1024 files, enough for 768 client connections: raise LimitNOFILE= in the systemd unit/,
  );
  t.is(fileDescriptorBudget(64).maxConnections, 16);
  t.true(fileDescriptorBudget().maxConnections > 0, 'as it is here');
});
