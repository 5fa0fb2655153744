// The states in which an enrolment gives no kit, for each way of enrolling. The two other states are `waiting` and
// `done`. The portal and its pages' script both use this module, so it has no imports.

export type Way = 'invitation' | 'request' | 'sign-in';

/** What has happened, and how the user can continue. */
export interface Explanation {
  readonly what: string;
  readonly hint?: string | undefined;
}

const inviteAgain = 'ask the administrator for a new invitation';
const signInAgain = 'sign in again to get a new kit';

const ofEveryWay = {
  removed: { what: 'an administrator has ended your access', hint: 'ask them if you still need it' },
  roleless: { what: 'you have no role any more', hint: 'ask the administrator for a role' },
} as const;

const revoked = 'an administrator has revoked this kit';
const rejectedHint = 'ask them before you try again';

/** `unknown` means that the portal has no record for the link, code or ticket. */
export const endings = {
  invitation: {
    ...ofEveryWay,
    expired: { what: 'this invitation has expired', hint: inviteAgain },
    rejected: { what: 'an administrator has rejected your key', hint: rejectedHint },
    used: { what: 'this invitation was used already', hint: inviteAgain },
    revoked: { what: revoked, hint: inviteAgain },
    withdrawn: { what: 'this invitation was withdrawn', hint: inviteAgain },
    replaced: { what: 'this invitation was withdrawn', hint: 'use the newer one that replaced it' },
    cancelled: { what: 'this invitation was cancelled after too many wrong codes', hint: inviteAgain },
    superseded: {
      what: 'another browser or terminal has sent a key for this invitation',
      hint: "continue there; if that wasn't you, tell the administrator",
    },
    unknown: { what: 'this invitation is no longer valid', hint: inviteAgain },
  },
  request: {
    ...ofEveryWay,
    expired: { what: 'this request has expired', hint: 'you can send a new one' },
    rejected: { what: 'an administrator has rejected your request', hint: rejectedHint },
    used: {
      what: 'the kit of this request was issued, and can no longer be downloaded',
      hint: "if you don't have it, ask the administrator for an invitation",
    },
    revoked: { what: revoked, hint: 'ask them for an invitation' },
    withdrawn: { what: 'an administrator has withdrawn the approval of your request', hint: rejectedHint },
    retracted: { what: 'you have withdrawn your request', hint: 'you can correct it, and send it again' },
    unknown: { what: 'the portal no longer has your request', hint: 'it may have expired; you can send a new one' },
  },
  'sign-in': {
    ...ofEveryWay,
    expired: { what: 'this sign-in has expired', hint: 'sign in again, and create your key within ten minutes' },
    rejected: { what: 'none of your groups has access', hint: 'ask the administrator which group you need' },
    used: { what: 'the kit of this sign-in was issued already', hint: signInAgain },
    revoked: { what: revoked, hint: signInAgain },
    unknown: { what: 'this sign-in has expired, or was started in another browser', hint: 'sign in again' },
  },
} as const satisfies Record<Way, Record<string, Explanation>>;

export type Ending = { [W in Way]: keyof (typeof endings)[W] }[Way];

export function explainEnding(way: Way, ending: Ending): Explanation {
  const ofWay: Partial<Record<Ending, Explanation>> = endings[way];
  return ofWay[ending] ?? endings[way].unknown;
}

/** Turns the wording of a terminal into that of a page. A command keeps its case. */
export const asSentence = (text = ''): string =>
  text.replace(/^(?!quorate )[a-z]/, (letter) => letter.toUpperCase()).replace(/[^.?!]$/, '$&.');

export const asSentences = ({ what, hint }: Explanation): string => `${asSentence(what)} ${asSentence(hint)}`.trim();
