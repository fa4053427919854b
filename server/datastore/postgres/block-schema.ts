/** Adds the blocked SPIFFE IDs. */
export const blockSchema = `
  CREATE TABLE blocks (
    spiffe_id text COLLATE "C" PRIMARY KEY,
    created_at_ms bigint NOT NULL,
    x509_expiry_ms bigint NOT NULL,
    jwt_expiry_ms bigint NOT NULL
  );
  `;
