-- The kubelet's hook can only send GET, and Envoy's admin interface starts a drain only for POST.
function envoy_on_request(request)
  request:headers():replace(':method', 'POST')
end
