// The schema of the plan's section `portal`.

import * as z from 'zod';
import { quoteValue } from '../util/format.ts';
import { hostOfUrl } from './address.ts';
import { numberWithRule, pathSchema, stringWithRule } from './operation-schema.ts';
import { listenRule } from './portal-listen.ts';
import { hostRule, patternRule, portRule, positiveIntegerRule, userNameRule, type ValidationRule } from './rules.ts';
import { defaultJobMinutes, defaultPortal, defaultSignIn } from './values.ts';

function urlRule(protocols: readonly string[], hint: string): ValidationRule<string> {
  return (value) => {
    const url = URL.canParse(value) ? new URL(value) : undefined;
    if (url === undefined || !protocols.includes(url.protocol))
      return { what: `${quoteValue(value)} is not a URL that begins with ${protocols[0]}//`, hint };
    // The plan must not contain secrets.
    if (url.username !== '' || url.password !== '') return { what: 'a URL may not contain a user or password', hint };
    return /[?#]/.test(value) ? { what: `${quoteValue(value)} has more than a host and a path`, hint } : undefined;
  };
}

/** OpenID Connect Discovery 1.0, 4.1. */
const issuer = stringWithRule(
  urlRule(['https:'], 'the provider shows it as issuer: https://login.example.org/realms/staff'),
);

const publicUrlHint = 'example: https://access.example.org/etcd/';
/** The URL is written into scripts and links without quoting. */
const plainUrl = patternRule(
  /^https:\/\/[\w.:[\]-]+(\/\w[\w.-]*)*\/?$/,
  'may have only letters, digits and . _ - in its path',
  publicUrlHint,
);
const publicUrl = stringWithRule((value) => urlRule(['https:'], publicUrlHint)(value) ?? plainUrl(value));

/** A claim's name, or a path with dots into nested claims. */
const claim = stringWithRule(
  patternRule(/^[^\p{C}\s]+$/u, 'is not the name of a claim', 'examples: email, groups, realm_access.roles'),
);
const word = (what: string) => stringWithRule(patternRule(/^\P{C}+$/u, `is not ${what}`));

export const roleListSchema = z.array(z.string()).min(1);

/** The portal sets these itself, and its security depends on them. */
const reservedParameters =
  /^(client_id|code_challenge(_method)?|nonce|redirect_uri|request(_uri)?|response_(mode|type)|scope|state)$/;

const parametersSchema = z.record(z.string(), z.string()).superRefine((parameters, context) => {
  for (const name of Object.keys(parameters).filter((each) => reservedParameters.test(each)))
    context.addIssue({ code: 'custom', path: [name], message: 'the portal sets this parameter itself' });
});

/** How the portal reaches a provider. */
const connectionFields = {
  /** CA certificates to trust instead of the usual ones, relative to DIR. */
  caFile: pathSchema.exactOptional(),
  /** By default HTTPS_PROXY of the portal's environment. */
  proxy: stringWithRule(urlRule(['http:', 'https:'], 'example: http://proxy.example.org:3128')).exactOptional(),
};

/** Single sign-on with OpenID Connect. */
const signInSchema = z.strictObject({
  /** The URL of the provider, below which its `/.well-known/openid-configuration` is. */
  issuer,
  /** Users of these providers keep their names when they sign in at `issuer`. */
  formerIssuers: z.array(issuer).exactOptional(),
  clientId: word('a client id'),
  /** The file with the client secret, relative to DIR; absent for a public client. */
  secretFile: pathSchema.exactOptional(),
  /** How the secret is sent; by default `basic`. */
  clientAuth: z.enum(['basic', 'post']).exactOptional(),
  ...connectionFields,
  /** By default the usual scopes, as far as the provider publishes them. */
  scopes: z
    .array(stringWithRule(patternRule(/^[!#-[\]-~]+$/, 'is not a scope', 'list each scope as a separate entry')))
    .exactOptional(),
  /** Further parameters of the authorization request. */
  parameters: parametersSchema.exactOptional(),
  /** The claim that becomes the user name. */
  user: claim.default(defaultSignIn.user),
  /** String replacements applied to the user name, in order. */
  replace: z.record(z.string().min(1), z.string()).exactOptional(),
  /** With `user: email`: accepts addresses from a provider that sends no claim `email_verified`. */
  assumeEmailVerified: z.boolean().exactOptional(),
  /** With `user: email`: also accepts addresses that the provider reports as unverified. */
  allowUnverifiedEmail: z.boolean().exactOptional(),
  /** The claims with the groups. */
  groups: z.union([claim, z.array(claim).min(1)]).default(defaultSignIn.groups),
  /** The roles that each group gives. */
  roles: z.record(z.string(), roleListSchema),
  /** Names of users who get no access, whatever their groups are. */
  blocked: z.array(z.string()).exactOptional(),
  /** How often each user is rechecked with the provider. */
  checkMinutes: numberWithRule(positiveIntegerRule('number of minutes', 10_080)).exactOptional(),
  /** Users have to sign in again after this many days. */
  maxDays: numberWithRule(positiveIntegerRule('number of days', 3_650)).exactOptional(),
});

/** Public providers issue tokens for any audience to anyone, so the issuer alone does not identify a job. */
const jobClaimsSchema = z.record(z.string(), z.string()).superRefine((claims, context) => {
  const identifies = ([name, value]: [string, string]): boolean => !['iss', 'aud'].includes(name) && /[^*]/.test(value);
  if (Object.entries(claims).some(identifies)) return;
  const hint = 'example: { repository: example/shop, ref: refs/heads/main }';
  context.addIssue({ code: 'custom', message: 'must identify the job by at least one claim', params: { hint } });
});

/** CI jobs that exchange their OIDC token for a certificate. */
const jobSchema = z.strictObject({
  /** The user of the plan whose certificate the job gets. */
  user: stringWithRule(userNameRule),
  issuer,
  ...connectionFields,
  audience: word('an audience'),
  /** The token has to match all of these claims. `*` stands for any text. */
  claims: jobClaimsSchema,
  minutes: numberWithRule(positiveIntegerRule('number of minutes', 720)).default(defaultJobMinutes),
});

const graceRule: ValidationRule<number> = (value) =>
  Number.isInteger(value) && value >= 0 && value <= 365
    ? undefined
    : { what: `${value} is not a valid number of days`, hint: 'use a whole number from 0 to 365' };

const givenPortal = z.strictObject({
  /** The portal's name or address in links and in its certificate; by default the host of `url`. */
  host: stringWithRule(hostRule).exactOptional(),
  port: numberWithRule(portRule).default(defaultPortal.port),
  /** The portal's address behind a reverse proxy, which replaces `host` and `port` in links. */
  url: publicUrl.exactOptional(),
  /** `ADDRESS` or `ADDRESS:PORT` to listen on. By default all addresses, or only loopback for a loopback host. */
  listen: stringWithRule(listenRule).exactOptional(),
  /** The validity of the certificates that the portal issues. */
  days: numberWithRule(positiveIntegerRule('number of days', 90)).default(defaultPortal.days),
  /** For how long after its certificate has expired a kit can still renew; by default not at all. */
  graceDays: numberWithRule(graceRule).exactOptional(),
  /** Files with a publicly trusted certificate and its key, relative to DIR. By default the cluster's CA issues one. */
  certificate: pathSchema.exactOptional(),
  key: pathSchema.exactOptional(),
  /**
   * The member on whose host `quorate deploy` runs the portal. If it is absent, `quorate portal` runs it on this
   * machine.
   */
  member: z.string().exactOptional(),
  /** Lets anyone who reaches the portal ask for one of these roles. */
  requests: z.strictObject({ roles: roleListSchema, contact: word('a line of text').exactOptional() }).exactOptional(),
  signIn: signInSchema.exactOptional(),
  jobs: z.array(jobSchema).exactOptional(),
});

export const portalSchema = givenPortal.transform(({ host, ...portal }, context) => {
  if (host !== undefined) return { host, ...portal };
  if (portal.url !== undefined) return { host: hostOfUrl(new URL(portal.url)), ...portal };
  context.addIssue({ code: 'invalid_type', expected: 'string', path: ['host'], input: undefined });
  return z.NEVER;
});
