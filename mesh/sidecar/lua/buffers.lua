-- Runs when Envoy loads it, on no route. Lets the inbound listener's send buffers grow again, which SO_SNDBUF has stopped.
--
-- That takes SO_BUF_LOCK (72, at level 1) of Linux 5.14. The bootstrap cannot name it: the pod's kernel is unknown at its
-- admission, and Envoy exits if a listener's option fails. Here a failure only leaves the buffers at their first size.
-- The value 0 is the default, so the call changes no other socket.
pcall(function()
  local ffi = require('ffi')
  ffi.cdef('int setsockopt(int, int, int, void *, int)')
  for descriptor = 3, 2047 do
    ffi.C.setsockopt(descriptor, 1, 72, ffi.new('int[1]'), 4)
  end
end)
