import { sigil } from '../../../proto/gen/server-trust.js';
import { unary } from './method.ts';

const { v1 } = sigil.server;

/** The methods of `sigil.server.v1.Trust`. */
export const trustService = {
  GetRotationStatus: unary(
    'sigil.server.v1.Trust/GetRotationStatus',
    v1.GetRotationStatusRequest,
    v1.RotationStatus,
  ),
  GetTrustHealth: unary(
    'sigil.server.v1.Trust/GetTrustHealth',
    v1.GetTrustHealthRequest,
    v1.TrustHealth,
  ),
};

export type RotationStatus = InstanceType<typeof v1.RotationStatus>;
export type TrustHealth = InstanceType<typeof v1.TrustHealth>;
