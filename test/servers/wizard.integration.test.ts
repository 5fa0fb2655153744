import { onServersWith } from './servers.ts';
import { wizardJourney } from './wizard-journey.ts';

onServersWith('tmux').test('the wizard leads from three empty servers to a put by an invited colleague', (t) =>
  wizardJourney(t, 'included'),
);
