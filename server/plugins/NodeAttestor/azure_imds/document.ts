import { X509Certificate } from 'node:crypto';
import { z } from 'zod';
import { parseJsonAs } from '../../../../common/text/json-as.ts';
import { parseSignedData } from '../../../../common/x509/signed-data.ts';
import { demand } from '../../../attestation/cloud-node.ts';
import type { AzureImdsConfig } from './config.ts';

/** Throws unless the document is signed by a certificate with an allowed name. The caller must verify that certificate. */
export function openDocument(signature: string, config: AzureImdsConfig) {
  const signed = parseSignedData(Buffer.from(signature, 'base64'));
  const { signer } = signed;
  demand(signer, 'the certificate of the signer is missing');
  const isAllowed = (name: string) =>
    config.allowed_metadata_domains.some((domain) => `.${name}`.endsWith(`.${domain}`));
  demand(signer.dnsNames.some(isAllowed), 'the signer has no name in allowed_metadata_domains');
  const [, address = ''] =
    /^CA Issuers - URI:(https?:\S+)$/m.exec(new X509Certificate(signer.der).infoAccess ?? '') ?? [];
  const url = URL.parse(address);
  demand(url?.host === config.issuer_host, 'the certificate of the issuer is not at issuer_host');
  return {
    signer,
    issuerUrl: url.origin + url.pathname,
    ...parseJsonAs(content, signed.open(signer.publicKeyDer), 'the document'),
  };
}

const content = z.object({ vmId: z.guid(), subscriptionId: z.guid(), nonce: z.string() });
