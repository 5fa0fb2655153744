import { isCode, noCode } from '../codes.js';
import type { Invitation, PortalRecords } from '../records/invitations.js';
import { Refused } from '../refused.js';

/** Codes typed for one invitation before it is blocked. */
export const triesMax = 10;

/** An invitation that was there a moment ago. */
export function expected(invitation: Invitation | undefined): Invitation {
  if (invitation === undefined) throw new Refused('the invitation was withdrawn');
  return invitation;
}

/** Counts a try, and checks the code of an invitation. @throws WizardError `not-invited` */
export async function proveCode(records: PortalRecords, id: string, code: string): Promise<Invitation> {
  if (code.length > 64) throw new Refused('a wrong code');
  // Counted before it is checked, so that several portals or a lost connection give no extra tries.
  const counted = await records.find(id).then((found) =>
    found === undefined
      ? undefined
      : records.change(id, async (known) => {
          const invitation = expected(known);
          if (invitation.tries >= triesMax) throw new Refused(`${triesMax} wrong codes`);
          return { next: { ...invitation, tries: invitation.tries + 1 } };
        }),
  );
  const isRight = isCode(code, counted?.code ?? noCode);
  if (counted === undefined) throw new Refused('an unknown link');
  if (!isRight) throw new Refused(`a wrong code for ${counted.name}, the ${counted.tries}. in a row`);
  return counted;
}
