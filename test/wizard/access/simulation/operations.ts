// What administrators, users and accidents do. Each operation changes the model, and then calls the product as the
// command does. It returns false if it is not possible now.

import { clusterOperations } from './operations/cluster.ts';
import { roleOperations } from './operations/roles.ts';
import { signInOperations } from './operations/sign-in.ts';
import { userOperations } from './operations/users.ts';

/** Changing their order changes the history of every seed. */
export const operations = { ...userOperations, ...signInOperations, ...roleOperations, ...clusterOperations };
