/**
 * The pages of Envoy's admin interface that a sidecar serves. None changes anything, and Envoy removes keys and tokens from
 * its secrets. The bootstrap and the static listeners are left out, because they hold the secret of the drain.
 */
export const adminPages = {
  metrics: '/stats/prometheus?usedonly',
  secrets: '/config_dump?resource=dynamic_active_secrets',
  listeners: '/config_dump?resource=dynamic_listeners',
  clusters: '/config_dump?resource=dynamic_active_clusters',
  filters: '/config_dump?mask=ecds_filters',
} as const;
