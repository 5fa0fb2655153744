import { type LeafProfile, parseCertificate } from '#pki';
import { needsCaImport } from '../artifacts/missing-ca.js';
import { WizardError } from '../errors/errors.js';
import { command } from '../errors/hints.js';
import type { Member, Plan } from '../plan/plan.js';
import { runtimeFor } from '../runtime/runtimes.js';
import { openRootShell, type RootShell, readHostFiles } from '../runtime/ssh/root-shell.js';
import { controlPlaneCopiesInUse, manualCopyHost } from '../workspace/control-plane.js';
import { type InventoryContext, type Observation, parseValidity } from './due.js';
import { fetchServedCertificates } from './inventory/served.js';
import { unobserved } from './inventory/unobserved.js';


/** The profile of each certificate, by its path in kubeadm's folder. */
export const kubeadmProfiles: Readonly<Record<string, LeafProfile>> = {
  'etcd/server.crt': 'server',
  'etcd/peer.crt': 'peer',
  'etcd/healthcheck-client.crt': 'healthcheck-client',
  'apiserver-etcd-client.crt': 'apiserver-etcd-client',
};
