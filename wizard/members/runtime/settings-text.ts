// Strips the parts of a member's files that make no difference to a running member, so that the rest can be compared.

/** Removes the initial cluster settings and the list of endpoints from a settings file, a manifest or portal.json. */
export const stripInitialCluster = (text: string): string =>
  text
    .replace(/^ETCD_INITIAL_CLUSTER(_STATE)?=.*\n/gm, '')
    .replace(/^ *- name: ETCD_INITIAL_CLUSTER(_STATE)?\n.*\n/gm, '')
    .replace(/^ {2}"endpoints": \[[^\]]*(\]:[^\]]*)*\],\n/m, '');

/** Removes the comments and empty lines of a unit, a settings file or a manifest. */
export const stripComments = (text: string): string => text.replace(/^(#.*)?\n/gm, '');

/** Removes a StatefulSet's template for new volumes. Kubernetes restarts no pod for it. */
export const stripVolumeClaims = (text: string): string => text.replace(/^ {2}volumeClaimTemplates:\n( {3}.*\n)*/m, '');
