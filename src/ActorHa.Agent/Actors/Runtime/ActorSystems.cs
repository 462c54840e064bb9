using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Util;

namespace ActorHa.Agent.Actors;

/// <summary>Starts actor systems.</summary>
internal static class ActorSystems
{
    /// <summary>Like <c>ActorSystem.Create</c>, which always looks for an App.config, and so loads 4 MB of XML libraries.</summary>
    public static ActorSystem Start(string name, Config config, params Akka.Actor.Setup.Setup[] setups)
    {
        var system = new ActorSystemImpl(name, config, ActorSystemSetup.Create(setups), Option<Props>.None);
        system.Start();
        return system;
    }
}
