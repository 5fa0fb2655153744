// The rendering functions as the package exports them: with checked options.

import * as z from 'zod';
import * as templates from '#templates';
import { CallChecker, objectWith, optional, required } from './call-checker.ts';

const checker = new CallChecker((message, hint) => new templates.TemplateError(message, {}, hint));

const unit = objectWith<templates.MemberUnit>({
  description: z.string(),
  documentation: optional,
  command: z.array(z.string()),
  finalExitCode: optional,
  lowPort: optional,
  environmentFile: z.string(),
  user: z.string(),
  dataFolder: optional,
  writesLogs: optional,
  prefix: optional,
  account: optional,
  startChecks: objectWith({
    script: z.string(),
    dataLink: z.string(),
    clientPort: required,
    peerPort: optional,
  }).optional(),
  notifiesFromChild: optional,
  directives: objectWith<templates.UnitDirectives>({ Unit: optional, Service: optional }).optional(),
});

const copies = objectWith<templates.CertificateUnits>({
  user: z.string(),
  account: optional,
  from: z.string(),
  to: z.string(),
  files: z.array(z.string()),
  prefix: optional,
});

const podFields = objectWith<templates.PodFields>({
  labels: optional,
  annotations: optional,
  env: optional,
  resources: optional,
  priorityClassName: optional,
  securityContext: optional,
  startupProbe: optional,
  livenessProbe: optional,
  readinessProbe: optional,
});

const pod = objectWith<templates.StaticPod>({
  name: z.string(),
  component: z.string(),
  image: z.string(),
  command: z.array(z.string()),
  variables: required,
  certificateFolder: z.string(),
  dataFolder: z.string(),
  logFolder: optional,
  metricsPort: required,
  lowPort: optional,
  dataLink: z.string().optional(),
  dataGuard: z.enum(['marker', 'member-folder']).optional(),
  fields: podFields.optional(),
});

const secret = objectWith<templates.TlsSecret>({
  name: z.string(),
  namespace: optional,
  // Kubernetes has a default for it.
  type: optional,
  certificatePem: optional,
  keyPem: optional,
  caPem: z.string(),
  extra: optional,
});

export const memberUnit = checker.sync('memberUnit', [unit], templates.memberUnit);
export const certificateUnits = checker.sync('certificateUnits', [copies], templates.certificateUnits);
export const staticPod = checker.sync('staticPod', [pod], templates.staticPod);
export const tlsSecret = checker.sync('tlsSecret', [secret], templates.tlsSecret);
