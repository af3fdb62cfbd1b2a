/** What this module adds to the response of /session, if security.devices is set. */
interface DeviceSession {
  readonly asks: boolean;
  readonly device?: number;
  readonly deviceRoles?: readonly string[];
}

export const deviceOf = (session: DeviceSession | undefined) => session?.device;

export const deviceRolesOf = (session: DeviceSession | undefined) => session?.deviceRoles;
