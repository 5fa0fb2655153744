/** Loads the signing code on first use, because importing the X.509 library takes 130 ms. */
export const loadSigningModule = (): Promise<typeof import('./signing/sign.ts')> => import('./signing/sign.ts');
