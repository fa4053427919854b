import { unescape } from 'node:querystring';
import { SpiffeError } from '../../../../common/errors/spiffe-error.ts';

/** The first Unix socket in a list of D-Bus addresses; the system's without a list. Throws CONFIG_INVALID. */
export function parseBusAddress(addresses: string | undefined): string {
  if (addresses === undefined || addresses === '') return '/var/run/dbus/system_bus_socket';
  const [, kind, name] = /(?:^|;)unix:(?:[^;]*,)?(path|abstract)=([^,;]+)/.exec(addresses) ?? [];
  if (name !== undefined) return `${kind === 'abstract' ? '\0' : ''}${unescape(name)}`;
  // The process IDs of another machine would mean other processes.
  throw new SpiffeError(
    'CONFIG_INVALID',
    'DBUS_SYSTEM_BUS_ADDRESS must name a Unix socket, as in unix:path=/run/bus',
  );
}
