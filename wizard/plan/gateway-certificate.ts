// etcd's JSON gateway rejects certificates with a common name. A kit's gateway certificate therefore names its user as
// the organization. That field gives no access, and a CA's name constraints don't restrict it.

import { type CustomProfile, type LedgerEntry, maxLeafDays } from '#pki';

const profileName = 'kit-gateway';

export const gatewayProfile = (user: string): CustomProfile => ({
  name: profileName,
  extendedUsages: ['clientAuth'],
  nameKinds: [],
  namesRequired: false,
  commonName: 'absent',
  organization: user,
  daysDefault: 365,
  daysMax: maxLeafDays,
});

/** The common name, or the user whose kit has this gateway certificate. */
export const certificateOwner = ({ profile, subject, organization = '' }: LedgerEntry): string =>
  profile === profileName && subject === '' ? organization : subject;

/** Selects the gateway certificates of all kits from a ledger. */
export const gatewayQuery = { subject: '', profiles: [profileName] } as const;
