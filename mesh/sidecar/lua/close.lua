-- Closes the client's connection after a response with "Connection: close". Envoy would drop that header, and the client would
-- stay with a pod that is about to stop. An HTTP/2 client gets a GOAWAY.
function envoy_on_response(response)
  if (response:headers():get('connection') or ''):lower():find('close') then
    response:streamInfo():drainConnectionUponCompletion()
  end
end
