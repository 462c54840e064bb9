using ActorHa.Ports.Api;

namespace ActorHa.Setup.Checks;

/// <summary>The check of <c>actorha doctor</c> for guests that are neither managed nor ignored.</summary>
internal static class GuestChecks
{
    public static IEnumerable<FindingDto> Unprotected(CheckedCluster c) =>
        from host in c.Hosts
        let guests = UnprotectedGuests.Of([host])
        where guests.Count > 0
        select new FindingDto(
            "guests", host.Name, IsSerious: false, $"unmanaged guests: {UnprotectedGuests.List(guests)}", UnprotectedGuests.Advice);
}
