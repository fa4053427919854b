"""Prints what py-spiffe fetches: the SPIFFE ID, the domains with roots, the domains with JWT keys."""

import sys

from spiffe import WorkloadApiClient

with WorkloadApiClient(sys.argv[1]) as client:
    print(client.fetch_x509_context().default_svid.spiffe_id)
    print(*sorted(one.trust_domain.name for one in client.fetch_x509_bundles().bundles))
    jwt = client.fetch_jwt_bundles().bundles
    print(*sorted(one.trust_domain.name for one in jwt if one.jwt_authorities))
