import test from 'ava';
import { type NewAccessEvent, stampEvents } from '../../../wizard/access/history/events.ts';
import { activeGrants } from '../../../wizard/access/history/grants.ts';

const [first, second] = ['2031-01-01T00:00:00.000Z', '2032-01-01T00:00:00.000Z'];
const granted = { kind: 'granted', user: 'ann', role: 'team', source: 'plan', until: first, by: 'admin' } as const;

/** An event after a grant until the first date, and the dates of the grants that are open afterwards. */
const rows: Readonly<Record<string, readonly [Partial<NewAccessEvent>, readonly string[]]>> = {
  'the plan replaces the date': [{ until: second }, [second]],
  'so does a request': [{ source: 'request', until: second }, [second]],
  'so does a sign-in': [{ source: 'sign-in', account: 'idp 1', until: second }, [second]],
  'an observation of the store does not': [{ source: 'store', until: undefined }, [first]],
  'a grant ends at its date': [{ kind: 'expired' }, []],
  'but not at one that it has replaced': [{ kind: 'expired', until: second }, [first]],
  'it ends with its user': [{ kind: 'removed', role: undefined }, []],
};

for (const [title, [fields, expected]] of Object.entries(rows))
  test(`grants in the history: ${title}`, (t) => {
    const history = stampEvents([], [granted, { ...granted, ...fields }], new Date('2030-01-01'));
    t.deepEqual(
      activeGrants(history).map(({ until }) => until),
      expected,
    );
  });

test('a role that was revoked may be observed in the store again', (t) => {
  const events = [granted, { ...granted, kind: 'revoked' }, { ...granted, source: 'store' }] as const;
  t.like(activeGrants(stampEvents([], events, new Date('2030-01-01'))), [{ source: 'store' }]);
});
