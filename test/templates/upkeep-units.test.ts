import test from 'ava';
import { type UpkeepUnits, upkeepUnits } from '#templates';

const usual: UpkeepUnits = { cluster: 'demo', plan: '/d/quorate.yaml', command: ['quorate', 'upkeep'], everyHours: 24 };

for (const [everyHours, hours, delaySeconds] of [
  [24, '03', 3600],
  [6, '0/6', 900],
] as const)
  test(`upkeep for every ${everyHours} hours starts at ${hours}:00, up to ${delaySeconds} s late`, (t) => {
    t.deepEqual(upkeepUnits({ ...usual, everyHours }).timer.match(/^(OnCalendar|Randomized).*/gm), [
      `OnCalendar=*-*-* ${hours}:00:00`,
      `RandomizedDelaySec=${delaySeconds}`,
    ]);
  });

test("upkeep's service has a user and an input file only if they are given", (t) => {
  const linesAfterCommand = (fields: Partial<UpkeepUnits>) =>
    /^ExecStart=quorate upkeep\n(.*)^Nice=/ms.exec(upkeepUnits({ ...usual, ...fields }).service)?.[1];
  t.is(linesAfterCommand({}), '');
  t.is(linesAfterCommand({ user: '1000', input: '/d/passphrase' }), 'User=1000\nStandardInput=file:/d/passphrase\n');
});
