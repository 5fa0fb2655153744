/** The independent choices of an administrator who sets up etcd by hand. The first value of each is the default. */
export const setupChoices = {
  /** `required`: --client-cert-auth. `trusted`: only --trusted-ca-file. `ignored`: neither. */
  certificates: ['required', 'trusted', 'ignored'],
  auth: ['off', 'certificate', 'password'],
  /** `own`: --client-crl-file, with a list that openssl has written. */
  crl: ['none', 'own'],
  /** `issuing`: ca.crt has an intermediate CA without its root. `separate`: one CA for servers, and one for clients. */
  ca: ['root', 'issuing', 'separate'],
  /** Whether the administrator has the key of the clients' CA at the adoption. */
  key: ['held', 'missing'],
  /** The application's certificate. `member`: the one that members present. `host`: its common name is not the user. */
  identity: ['own', 'member', 'host'],
  /** The protocol of the application. */
  client: ['grpc', 'http'],
} as const;

export type ChoiceName = keyof typeof setupChoices;
export const choiceNames = Object.keys(setupChoices) as ChoiceName[];

export type Setup = { readonly [Name in ChoiceName]: (typeof setupChoices)[Name][number] } & {
  readonly members: number;
};

export const defaultSetup: Setup = {
  members: 1,
  certificates: 'required',
  auth: 'off',
  crl: 'none',
  ca: 'root',
  key: 'held',
  identity: 'own',
  client: 'grpc',
};

/** Whether the application can use such an etcd. */
export function isPossibleSetup({ certificates, auth, ca, identity, client }: Setup): boolean {
  if (identity === 'host' && auth !== 'password') return false;
  if (identity === 'member' && ca === 'separate') return false;
  // With auth on, the gateway rejects a certificate that has a common name.
  if (identity !== 'own' && client === 'http' && auth !== 'off') return false;
  // Without --client-cert-auth, etcd ignores common names.
  if (auth === 'certificate' && certificates !== 'required') return false;
  // The HTTP gateway connects to its own member with the server's certificate, which the clients' CA has not signed.
  return !(client === 'http' && ca === 'separate' && certificates !== 'ignored');
}

/** Every possible setup of one member. */
export const possibleSetups: readonly Setup[] = choiceNames
  .reduce<Setup[]>(
    (setups, name) => setups.flatMap((setup) => setupChoices[name].map((value) => ({ ...setup, [name]: value }))),
    [defaultSetup],
  )
  .filter(isPossibleSetup);

/** Such as `auth=off`, for each choice. */
export const wordsOf = (setup: Setup): string[] => choiceNames.map((name) => `${name}=${setup[name]}`);
