// Writes compose/envoy/ from compose/sidecars.ts. docker-compose.yml mounts these Envoy bootstraps, and people read them as examples.
import { writeFileSync } from 'node:fs';
import { bootstrapOf, sidecars } from '../../compose/sidecars.ts';

for (const [name, options] of Object.entries(sidecars)) {
  const path = new URL(`../../compose/envoy/${name}.yaml`, import.meta.url);
  writeFileSync(path, bootstrapOf(options));
}
