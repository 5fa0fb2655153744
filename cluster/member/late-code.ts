/**
 * Loads the code that a member otherwise loads when it is first asked for metrics, JSON or a password: an upgrade may remove these
 * files while the member runs.
 */
export async function preloadLazyModules(): Promise<void> {
  await Promise.all([import('../api/http/gateway.js'), import('../api/metrics/registry.js')]);
  // Last: its native library shows in /proc that all is loaded.
  await import('bcrypt');
}
