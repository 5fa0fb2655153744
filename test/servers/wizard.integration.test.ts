import { onServersWith } from './servers.js';
import { wizardJourney } from './wizard-journey.js';

onServersWith('tmux').test('the wizard leads from three empty servers to a put by an invited colleague', (t) =>
  wizardJourney(t, 'included'),
);
