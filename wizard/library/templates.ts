// The rendering functions as the package exports them: with checked options.

import * as templates from '#templates';
import { CallChecker, ifGiven, listOf, objectWith, optional, required, text } from './options.js';

const checker = new CallChecker((message, hint) => new templates.TemplateError(message, {}, hint));

const unit = objectWith<templates.MemberUnit>({
  description: text,
  documentation: optional,
  command: listOf(text),
  finalExitCode: optional,
  lowPort: optional,
  environmentFile: text,
  user: text,
  dataFolder: optional,
  writesLogs: optional,
  prefix: optional,
  dataLink: ifGiven(text),
  checksScript: optional,
  account: optional,
  readinessPorts: ifGiven(objectWith({ client: required, peer: optional })),
  notifiesFromChild: optional,
  directives: ifGiven(objectWith<templates.UnitDirectives>({ Unit: optional, Service: optional })),
});

const copies = objectWith<templates.CertificateUnits>({
  user: text,
  account: optional,
  from: text,
  to: text,
  files: listOf(text),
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
  name: text,
  component: text,
  image: text,
  command: listOf(text),
  variables: required,
  certificateFolder: text,
  dataFolder: text,
  logFolder: optional,
  metricsPort: required,
  lowPort: optional,
  dataLink: ifGiven(text),
  fields: ifGiven(podFields),
});

const secret = objectWith<templates.TlsSecret>({
  name: text,
  namespace: optional,
  // Kubernetes has a default for it.
  type: optional,
  certificatePem: optional,
  keyPem: optional,
  caPem: text,
  extra: optional,
});

export const memberUnit = checker.sync('memberUnit', [unit], templates.memberUnit);
export const certificateUnits = checker.sync('certificateUnits', [copies], templates.certificateUnits);
export const staticPod = checker.sync('staticPod', [pod], templates.staticPod);
export const tlsSecret = checker.sync('tlsSecret', [secret], templates.tlsSecret);
