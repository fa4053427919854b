import { spiffe } from '../../../proto/gen/broker-api.js';
import { serverStream, unary } from './method.ts';

const service = 'spiffe.broker.API';
const { broker } = spiffe;

/** The methods of `spiffe.broker.API`. */
export const brokerService = {
  SubscribeToX509SVID: serverStream(
    `${service}/SubscribeToX509SVID`,
    broker.SubscribeToX509SVIDRequest,
    broker.SubscribeToX509SVIDResponse,
  ),
  SubscribeToX509Bundles: serverStream(
    `${service}/SubscribeToX509Bundles`,
    broker.SubscribeToX509BundlesRequest,
    broker.SubscribeToX509BundlesResponse,
  ),
  FetchJWTSVID: unary(
    `${service}/FetchJWTSVID`,
    broker.FetchJWTSVIDRequest,
    broker.FetchJWTSVIDResponse,
  ),
  SubscribeToJWTBundles: serverStream(
    `${service}/SubscribeToJWTBundles`,
    broker.SubscribeToJWTBundlesRequest,
    broker.SubscribeToJWTBundlesResponse,
  ),
};
