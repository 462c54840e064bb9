namespace ActorHa.Ports.Api;

/// <summary>A guest that the cluster does not manage, as its host last reported it.</summary>
/// <param name="Driver">Its hypervisor.</param>
/// <param name="Id">What that hypervisor calls it: a Proxmox VM's ID, a domain's name, a QEMU process's name.</param>
/// <param name="Name">Its name for people. It is whatever text its owner gave it.</param>
/// <param name="Running">Whether it has a process.</param>
public sealed record UnmanagedGuestDto(string Driver, string Id, string Name, bool Running);
