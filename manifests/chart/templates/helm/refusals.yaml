{{- /* Rules between values, which the schema could not explain. */}}
{{- with .Values }}
{{- if and .ha.enabled (not .postgres.secret) }}
{{- fail "ha.enabled: needs postgres.secret, because SQLite serves one server" }}
{{- end }}
{{- if and .server.persistence.secret .postgres.secret }}
{{- fail "server.persistence.secret: is for SQLite, and excludes postgres.secret" }}
{{- end }}
{{- if and .ha.replicas (not .ha.enabled) }}
{{- fail "ha.replicas: needs ha.enabled, or there is one server" }}
{{- end }}
{{- range $name, $api := .mesh.apis }}
{{- if eq (empty $api.secret) (empty $api.audience) }}
{{- fail (printf "mesh.apis.%s: needs either audience, for a token, or secret, for a static key" $name) }}
{{- end }}
{{- if or (and $api.url $api.secret) (and (or $api.grant $api.parameters) (not $api.url)) }}
{{- fail (printf "mesh.apis.%s: grant and parameters need url, and url excludes secret" $name) }}
{{- end }}
{{- if and (or $api.token_request_format $api.token_request_headers) (not $api.url) }}
{{- fail (printf "mesh.apis.%s: token_request_format and token_request_headers need url" $name) }}
{{- end }}
{{- end }}
{{- if and ((.oidcDiscovery).ingress).enabled (not .oidcDiscovery.issuer) }}
{{- fail "oidcDiscovery.ingress.enabled: needs oidcDiscovery.issuer" }}
{{- end }}
{{- $upstreams := compact (list .server.upstreamSpire.address (.server.upstreamCertManager).issuer) }}
{{- if gt (len $upstreams) 1 }}
{{- fail "server.upstreamSpire, server.upstreamCertManager: only one may name an upstream authority" }}
{{- end }}
{{- $keys := .server.keyManager }}{{ $identifier := ($keys).identifier | default "" }}
{{- $keyServices := compact (list (($keys).vault).address (($keys).awsKms).region) }}
{{- if gt (len $keyServices) 1 }}
{{- fail "server.keyManager: only one of vault.address and awsKms.region may be set" }}
{{- end }}
{{- if ne (empty (($keys).vault).address) (empty (($keys).vault).role) }}
{{- fail "server.keyManager.vault: needs both address and role" }}
{{- end }}
{{- if and $identifier (not $keyServices) }}
{{- fail "server.keyManager.identifier: needs vault.address or awsKms.region" }}
{{- end }}
{{- if and $keyServices (not (or $identifier .server.persistence.enabled .server.persistence.secret)) }}
{{- fail "server.keyManager.identifier: is required without server.persistence.enabled, or each new pod leaves its keys behind" }}
{{- end }}
{{- if and (eq (include "sigil.serverKind" $) "Deployment") (contains "${POD_NAME}" $identifier) }}
{{- fail "server.keyManager.identifier: without a volume each pod has a new name, so write sigil-server-0 in place of ${POD_NAME}" }}
{{- end }}
{{- if and .ha.enabled $identifier (not (contains "${POD_NAME}" $identifier)) }}
{{- fail "server.keyManager.identifier: with ha.enabled, must contain ${POD_NAME}, or the servers replace each other's keys" }}
{{- end }}
{{- /* extraPlugins may name an upstream authority or a key manager. */}}
{{- if and .ha.enabled .server.enabled (not (or .server.persistence.enabled $upstreams $identifier .server.extraPlugins)) }}
{{- fail "ha.enabled: needs server.persistence.enabled or an upstream authority, or each new pod signs with a root that nobody trusts yet" }}
{{- end }}
{{- if and .server.maintenance (not (or .server.persistence.enabled .server.persistence.secret .postgres.secret)) }}
{{- fail "server.maintenance: needs server.persistence.enabled, or what you restore ends with the pod" }}
{{- end }}
{{- if not (or .server.enabled .agent.serverAddress) }}
{{- fail "agent.serverAddress: is required when server.enabled is false" }}
{{- end }}
{{- if and .metrics.podMonitor.enabled (not .metrics.enabled) }}
{{- fail "metrics.podMonitor.enabled: needs metrics.enabled" }}
{{- end }}
{{- if and .console.enabled (not (and .server.enabled (or .registration.enabled .console.oidc.issuer))) }}
{{- fail "console.enabled: needs server.enabled, and for its login registration.enabled or console.oidc" }}
{{- end }}
{{- if and .console.oidc.issuer (not (and .console.url .console.oidc.clientID .console.oidc.allow)) }}
{{- fail "console.oidc.issuer: needs console.url, console.oidc.clientID and console.oidc.allow" }}
{{- end }}
{{- if and .mesh.workloads (not (include "sigil.hasWorkloads" $)) }}
{{- fail "mesh.workloads: needs server.enabled, registration.enabled and mesh.enabled" }}
{{- end }}
{{- if and .mesh.cni.always (not (include "sigil.hasCni" $)) }}
{{- fail "mesh.cni.always: needs the CNI plugin, which comes with csiDriver.enabled and not on OpenShift" }}
{{- end }}
{{- if and .mesh.webhook.hostNetwork (eq (int .mesh.webhook.port) 10250) }}
{{- fail "mesh.webhook.port: with hostNetwork, 10250 is the kubelet's" }}
{{- end }}
{{- if regexMatch "^[^:]+:[0-9]+$" .agent.serverAddress }}
{{- fail "agent.serverAddress: must have no port, which is agent.serverPort" }}
{{- end }}
{{- if and (or .console.oidc.clientID .console.oidc.allow) (not .console.oidc.issuer) }}
{{- fail "console.oidc: needs an issuer" }}
{{- end }}
{{- if hasKey .clusters .clusterName }}
{{- fail (printf "clusters.%s: must differ from clusterName" .clusterName) }}
{{- end }}
{{- if and .clusters (not .server.enabled) }}
{{- fail "clusters: needs server.enabled; set it in the cluster of the server" }}
{{- end }}
{{- $isClosed := and .server.enabled .networkPolicy.enabled (not (or .networkPolicy.agentsFrom .networkPolicy.serverIngress)) }}
{{- if and $isClosed (eq .server.service.type "LoadBalancer") }}
{{- fail "server.service.type: LoadBalancer needs networkPolicy.agentsFrom, or nobody outside can connect" }}
{{- end }}
{{- if and $isClosed .clusters }}
{{- fail "clusters: needs networkPolicy.agentsFrom, or their agents cannot connect" }}
{{- end }}
{{- $distinct := .registration.settings.account_id_template | default "" | contains ".ClusterName" }}
{{- if and .clusters .registration.enabled (dig "service_accounts" true .registration.settings) (not (or $distinct .registration.sharedIdentities)) }}
{{- fail "clusters: needs .ClusterName in registration.settings.account_id_template, or registration.sharedIdentities" }}
{{- end }}
{{- end }}
