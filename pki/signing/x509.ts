// Loads @peculiar/x509 with @peculiar/webcrypto.

// This import must come first, because the dependency injection of @peculiar/x509 needs it while loading.
import 'reflect-metadata';
import { Crypto } from '@peculiar/webcrypto';
import * as x509 from '@peculiar/x509';

export const crypto = new Crypto();
x509.cryptoProvider.set(crypto);

export { x509 };
