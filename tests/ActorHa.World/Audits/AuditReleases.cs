using ActorHa.Core;

namespace ActorHa.World;

/// <summary>I9: the guest of a VM that was released is not stopped, neither then nor when the VM is added again.</summary>
public sealed partial class Audit
{
    private readonly HashSet<SimGuest> _givenBack = [];

    private void LookAtReleases(ClusterState s, Event e)
    {
        switch (e)
        {
            case VmGivenBack { IsReleased: true } given:
                _stoppedByPerson.Remove(given.Vm);
                if (s.IsOwned(given.Vm) && GuestOf(s.Vm(given.Vm).Owner!.Host, given.Vm) is { } guest) _givenBack.Add(guest);
                break;
            case VmStrayFound stray when GuestOf(stray.Host, stray.Vm) is { } found && _givenBack.Contains(found):
                if (s.Restored == 0 && world.RunsOn(stray.Vm.Value).Length == 1 && s.Vm(stray.Vm) is { Epoch.Number: 0, Wanted: true })
                    Breach("I9", $"{stray.Host} is about to kill {stray.Vm}, which was released");
                break;
        }
    }

    private SimGuest? GuestOf(MemberName host, VmName vm) => world.Member(host).Hypervisor.ProcessOf(vm)?.Guest;
}
