using ActorHa.Agent.Modules;
using ActorHa.Agent.Vms;

namespace ActorHa.Agent.Health;

/// <summary>Probes guests, and resumes those that were paused for an I/O error.</summary>
public static class HealthModule
{
    /// <summary>Registers the module. A witness runs it too, because it checks the failures that hosts record.</summary>
    public static void Register(AgentContext agent, VmModule vms)
    {
        var secrets = agent.Parts.Secrets ?? new Configuration.SecretStore(agent.Settings);
        var log = agent.Logs.CreateLogger("health");
        var job = new HealthJob(agent.ReadModel, vms.Guests, agent.Hypervisor, secrets, agent.Commands.Tell, log);
        agent.OnNewHead += _ => job.Wake();
        agent.Jobs.Add("guest health", job.RunAsync);
    }
}
