/** Adds the blocked SPIFFE IDs. */
export const blockSchema = `
  CREATE TABLE blocks (
    spiffe_id TEXT PRIMARY KEY,
    created_at_ms INTEGER NOT NULL,
    x509_expiry_ms INTEGER NOT NULL,
    jwt_expiry_ms INTEGER NOT NULL
  ) STRICT;
  `;
