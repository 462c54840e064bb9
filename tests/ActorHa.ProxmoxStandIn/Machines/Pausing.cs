namespace ActorHa.ProxmoxStandIn.Machines;

/// <summary>Pauses and resumes a guest (qemu-server, <c>vm_suspend</c> and <c>vm_resume</c>). A backup's lock allows both.</summary>
internal sealed class Pausing(StandInNode node, string id)
{
    private readonly Machine _vm = new(node, id);

    internal void Pause(Options options)
    {
        MustBeFree(options);
        _vm.Ask("stop");
    }

    /// <summary>A hibernated VM is started. With <c>--nocheck</c> the configuration may be on another node.</summary>
    internal void Resume(Options options)
    {
        var isChecked = options["--nocheck"] is null;
        if (isChecked && Configuration.Read(node, id)["lock"] == "suspended")
        {
            new Starting(node, id).Start(options);
            return;
        }
        if (_vm.Pid is null) throw new PveException($"VM {id} not running");
        if (_vm.State == "running") return;
        if (isChecked) MustBeFree(options);
        _vm.Ask("cont");
    }

    private void MustBeFree(Options options)
    {
        var configuration = Configuration.Read(node, id);
        if (options["--skiplock"] is null && configuration["lock"] != "backup") configuration.MustBeUnlocked();
    }
}
