import { definitionOf } from './schema.ts';

/** Converts a field's JSON name to snake case. Leaves other keys alone, such as the names of extensions. */
export function canonicalName(key: string): string {
  return key.includes('.') ? key : key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** Returns an enum's name for its number or any letter case, and `true` for each word that YAML 1.1 or protobuf has for it. */
export function canonicalText(field: string, text: string): string {
  if (booleans.has(field)) return String(/^(true|t|1|y|yes|on)$/i.test(text));
  const type = enums.get(field);
  if (type === undefined) return text;
  const values = definitionOf(type).fields.values();
  const upper = text.toUpperCase();
  const value = values.find(
    ({ name, number }) => number === Number(text) || name.toUpperCase() === upper,
  );
  return value?.name ?? upper;
}

const tls = 'envoy.extensions.transport_sockets.tls.v3';

/** The enum fields that rules read. */
const enums = new Map([
  ['api_type', 'envoy.config.core.v3.ApiConfigSource.ApiType'],
  [
    'forward_client_cert_details',
    'envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager.ForwardClientCertDetails',
  ],
  ['san_type', `${tls}.SubjectAltNameMatcher.SanType`],
  ['tls_minimum_protocol_version', `${tls}.TlsParameters.TlsProtocol`],
  ['trust_chain_verification', `${tls}.CertificateValidationContext.TrustChainVerification`],
]);

/** The boolean fields that rules read. */
const booleans = new Set([
  'allow_expired_certificate',
  'auto_san_validation',
  'auto_sni_san_validation',
  'disable_stateful_session_resumption',
  'disable_stateless_session_resumption',
  'ignore_case',
  'require_client_certificate',
  'set_node_on_first_message_only',
]);
