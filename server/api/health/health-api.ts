import { SpiffeError } from '../../../common/errors/spiffe-error.ts';
import type { ServedMethod } from '../../../common/rpc/contract.ts';
import { serveUnary } from '../../../common/rpc/serve.ts';
import { healthService } from '../../../common/rpc/services/health.ts';
import { grpc } from '../../../proto/gen/grpc-health.js';
import { notServed } from '../not-served.ts';

/** Serves `grpc.health.v1.Health`. Reports SERVING while `isServing` resolves to true. */
export function healthApi(isServing: () => Promise<boolean>): readonly ServedMethod[] {
  return [
    serveUnary(healthService.Check, async ({ service }) => {
      if (service !== '') {
        throw new SpiffeError('INVALID_ARGUMENT', 'per-service health is not supported');
      }
      return { status: (await isServing()) ? SERVING : NOT_SERVING };
    }),
    notServed(healthService.List),
    notServed(healthService.Watch),
  ];
}

const { SERVING, NOT_SERVING } = grpc.health.v1.HealthCheckResponse.ServingStatus;
