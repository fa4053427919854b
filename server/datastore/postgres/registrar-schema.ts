/** What the registrar made, the nodes that may have it, and the lease that it writes under. */
export const registrarSchema = `
  ALTER TABLE entries
    ADD COLUMN owner text NOT NULL DEFAULT '',
    ADD COLUMN source text NOT NULL DEFAULT '',
    ADD COLUMN nodes text NOT NULL DEFAULT '';
  ALTER TABLE federation_relationships ADD COLUMN owner text NOT NULL DEFAULT '';

  CREATE TABLE leases (name text PRIMARY KEY, holder text NOT NULL, beat bigint NOT NULL);
  `;
