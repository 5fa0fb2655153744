// The schema of `cluster.pod`. A kubelet only logs that a static pod is invalid, so Kubernetes' rules are checked here.

import * as z from 'zod';
import { objectName } from './kubernetes-schema.ts';
import { numberWithRule, stringWithRule } from './operation-schema.ts';
import { patternRule, positiveIntegerRule, type ValidationRule } from './rules.ts';
import { useSettingsHint } from './unit-schema.ts';

const maxEntries = 100;
const maxTextLength = 2048;
const maxInt32 = 2 ** 31 - 1;

const segment = '[A-Za-z0-9]([\\w.-]{0,61}[A-Za-z0-9])?';
const dnsLabel = '[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?';
const segmentHint = 'use up to 63 letters, digits, - _ and ., with a letter or digit at both ends';
const qualifiedName = new RegExp(`^((?=[^/]{1,253}/)${dnsLabel}(\\.${dnsLabel})*/)?${segment}$`);

const keyRule: ValidationRule<string> = (key) =>
  key.startsWith('kubernetes.io/config.')
    ? { what: 'the kubelet manages this key' }
    : patternRule(qualifiedName, 'is not a valid key', segmentHint)(key);

/** Allows only text of one line, because the scripts on hosts read a manifest line by line. */
const textRule: ValidationRule<string> = (value) => {
  if (value.length > maxTextLength) return { what: `is longer than ${maxTextLength} characters` };
  if (/[\p{C}\u2028\u2029]/u.test(value)) return { what: 'has a line break or an invisible character' };
  return value.includes('name: ETCD_') ? { what: 'would be mistaken for a setting of the member' } : undefined;
};

const metadataSchema = (valueRule: ValidationRule<string>) =>
  z.record(z.string(), stringWithRule(valueRule)).superRefine((entries, context) => {
    const keys = Object.keys(entries);
    if (keys.length > maxEntries) context.addIssue({ code: 'custom', message: `has more than ${maxEntries} entries` });
    for (const key of keys) {
      const finding = keyRule(key);
      if (finding !== undefined)
        context.addIssue({ code: 'custom', path: [key], message: finding.what, params: { hint: finding.hint } });
    }
  });

const variableRule: ValidationRule<string> = (name) =>
  /^(ETCD_|POD_NAME$)/.test(name)
    ? { what: `Quorate manages ${name}`, hint: useSettingsHint }
    : patternRule(/^[A-Za-z_]\w{0,252}$/, 'is not a valid name for a variable')(name);

/** Parses a Kubernetes quantity, such as `500m` or `1Gi`. Returns NaN for any other value. */
export function parseQuantity(quantity: unknown): number {
  if (typeof quantity !== 'string' && typeof quantity !== 'number') return Number.NaN;
  const [, amount, suffix = ''] = /^(\d{1,18}(?:\.\d{1,9})?)([mkMGTP]|[KMGTP]i)?$/.exec(String(quantity)) ?? [];
  if (suffix === '') return Number(amount);
  if (suffix === 'm') return Number(amount) / 1000;
  const power = 'KMGTP'.indexOf(suffix.charAt(0).toUpperCase()) + 1;
  return Number(amount) * (suffix.endsWith('i') ? 1024 : 1000) ** power;
}

const cpuSchema = z.custom<string | number>((value) => parseQuantity(value) >= 0, {
  error: 'must be a quantity such as 500m or 2',
});

/** A size. The suffix `m` is refused, because Kubernetes would read 512m as half a byte. */
const bytesSchema = z.custom<string | number>((value) => parseQuantity(value) >= 0 && !String(value).endsWith('m'), {
  error: 'must be a quantity such as 512Mi or 2G',
});

const quantitiesSchema = z.strictObject({
  cpu: cpuSchema.exactOptional(),
  memory: bytesSchema.exactOptional(),
  'ephemeral-storage': bytesSchema.exactOptional(),
});

const secondsRule = positiveIntegerRule('number of seconds', maxInt32);

const probeSchema = z.strictObject({
  initialDelaySeconds: numberWithRule((value) => (value === 0 ? undefined : secondsRule(value))).exactOptional(),
  periodSeconds: numberWithRule(secondsRule).exactOptional(),
  timeoutSeconds: numberWithRule(secondsRule).exactOptional(),
  failureThreshold: numberWithRule(positiveIntegerRule('threshold', maxInt32)).exactOptional(),
});

const word = stringWithRule(
  patternRule(/^\w[\w.:,/-]{0,252}$/, 'is not valid here', 'use letters, digits, _ . : , / -'),
);

const profileSchema = z
  .strictObject({ type: z.enum(['RuntimeDefault', 'Unconfined', 'Localhost']), localhostProfile: word.exactOptional() })
  .refine(({ type, localhostProfile }) => (type === 'Localhost') === (localhostProfile !== undefined), {
    error: 'type: Localhost and localhostProfile need each other',
  });

/** The names in capabilities(7). Container runtimes silently ignore any other. */
const capabilityNames = `AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE CHOWN DAC_OVERRIDE
  DAC_READ_SEARCH FOWNER FSETID IPC_LOCK IPC_OWNER KILL LEASE LINUX_IMMUTABLE MAC_ADMIN MAC_OVERRIDE MKNOD NET_ADMIN
  NET_BIND_SERVICE NET_BROADCAST NET_RAW PERFMON SETFCAP SETGID SETPCAP SETUID SYSLOG SYS_ADMIN SYS_BOOT SYS_CHROOT
  SYS_MODULE SYS_NICE SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG WAKE_ALARM`.split(/\s+/);

const securityContextSchema = z
  .strictObject({
    privileged: z.boolean().exactOptional(),
    allowPrivilegeEscalation: z.boolean().exactOptional(),
    readOnlyRootFilesystem: z.boolean().exactOptional(),
    capabilities: z
      .strictObject({ add: z.array(z.enum(capabilityNames)).max(maxEntries).exactOptional() })
      .exactOptional(),
    seLinuxOptions: z
      .strictObject({
        user: word.exactOptional(),
        role: word.exactOptional(),
        type: word.exactOptional(),
        level: word.exactOptional(),
      })
      .exactOptional(),
    seccompProfile: profileSchema.exactOptional(),
    appArmorProfile: profileSchema.exactOptional(),
  })
  .refine(({ privileged, allowPrivilegeEscalation }) => !(privileged === true && allowPrivilegeEscalation === false), {
    error: "can't be false in a privileged container",
    path: ['allowPrivilegeEscalation'],
  });

export const podSchema = z.strictObject({
  labels: metadataSchema(
    patternRule(new RegExp(`^(${segment})?$`), 'is not a valid label value', segmentHint),
  ).exactOptional(),
  annotations: metadataSchema(textRule).exactOptional(),
  env: z
    .array(z.strictObject({ name: stringWithRule(variableRule), value: stringWithRule(textRule) }))
    .max(maxEntries)
    .exactOptional(),
  resources: z
    .strictObject({ requests: quantitiesSchema.exactOptional(), limits: quantitiesSchema.exactOptional() })
    .exactOptional(),
  priorityClassName: objectName.exactOptional(),
  /** The container's security context, not the pod's. */
  securityContext: securityContextSchema.exactOptional(),
  startupProbe: probeSchema.exactOptional(),
  livenessProbe: probeSchema.exactOptional(),
  readinessProbe: probeSchema.exactOptional(),
});
