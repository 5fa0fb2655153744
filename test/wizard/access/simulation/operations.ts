// What administrators, users and accidents do. Each operation changes the model, and then calls the product as the
// command does. It returns false if it is not possible now.

import { clusterOperations } from './operations/cluster.js';
import { roleOperations } from './operations/roles.js';
import { signInOperations } from './operations/sign-in.js';
import { userOperations } from './operations/users.js';

/** Changing their order changes the history of every seed. */
export const operations = { ...userOperations, ...signInOperations, ...roleOperations, ...clusterOperations };
