using ActorHa.Configuration.Proxmox;

namespace ActorHa.Configuration.Tests;

public sealed class ProxmoxNewGuestIdsTests
{
    private const int Wanted = 999999000, Taken = 299;

    [Theory]
    [InlineData("", Wanted)]
    [InlineData("next-id: lower=200,unique=1,upper=300", Wanted)]
    [InlineData("next-id: enforce=1", 999999)]
    [InlineData("keyboard: de\nnext-id: enforce=1,lower=200,upper=300", 298)]
    [InlineData("next-id: enforce=1,lower=200,unique=1,upper=300", 248)]
    [InlineData("next-id: enforce=1,lower=249,unique=1,upper=300", null)]
    public void A_new_guest_gets_the_wanted_id_or_the_highest_that_is_allowed(string datacenter, int? id) =>
        Assert.Equal(id, new ProxmoxNewGuestIds(datacenter, "249\n250-298\n").Choose(Wanted, each => each == Taken));
}
