using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ActorHa.Agent.Actors;
using ActorHa.Agent.Fencing;
using ActorHa.Agent.Modules;
using ActorHa.Agent.Storage;
using ActorHa.Agent.Vms;
using ActorHa.Core;
using ActorHa.Drivers.Hypervisors;

namespace ActorHa.Agent.Quorum;

/// <summary>
/// Has the runtime load and compile the code that fences a host and starts a VM, without calling it. That code has side effects, so
/// <see cref="FailoverRehearsal"/> cannot run it. <c>ops/bench first-failover --package --json</c> lists what is still compiled too late.
/// </summary>
public static class FailoverCode
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    /// <summary>The agent's start comes first.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(3);

    /// <summary>A host's background job; it ends when the code is ready.</summary>
    public static async Task RunAsync(CancellationToken stop)
    {
        await Task.Delay(Delay, stop);
        _ = await BlockingWork.RunAsync(Prepare);
    }

    /// <summary>Returns the methods that it has prepared.</summary>
    public static List<MethodInfo> Prepare()
    {
        List<MethodInfo> methods =
        [
            .. Types().SelectMany(WithNested).SelectMany(type => type.GetMethods(Declared)).Where(HasCode),
            .. typeof(HostHypervisor).GetMethods(Declared).Where(m => m.Name.EndsWith("StartAsync", StringComparison.Ordinal)),
            Driver("Fencing.ModularServer.ModularServerDevice").GetMethod("SwitchAsync", Declared)!,
        ];
        methods.AddRange([.. methods.SelectMany(Continuations)]);
        foreach (var method in methods)
        {
            if (method.Attributes.HasFlag(MethodAttributes.PinvokeImpl)) Link(method);
            else Compile(method);
        }
        return methods;
    }

    private static Type[] Types() =>
    [
        typeof(FenceExecutor), typeof(FencerActor), typeof(FencePlugs), typeof(Placer), typeof(VmLifecycle), typeof(VmSupervisorActor),
        typeof(CommandGateway), typeof(StorageAuthority),
        Rules("FenceRules"), Rules("LostHosts"), Rules("OpenFence"), Rules("SilentHost"), Rules("VmRules"),
        Driver("Storage.HostStorage"), Driver("Hypervisors.Processes.LinuxNative"), Driver("Hypervisors.Processes.DetachedProcess"),
        Driver("Hypervisors.Qemu.QemuCommandLine"), Driver("Hypervisors.Processes.SingleFlightWorker`1").MakeGenericType(typeof(object)),
    ];

    private static Type Rules(string name) => typeof(Placer).Assembly.GetType($"ActorHa.Core.{name}", throwOnError: true)!;

    private static Type Driver(string name) => typeof(HostHypervisor).Assembly.GetType($"ActorHa.Drivers.{name}", throwOnError: true)!;

    private static IEnumerable<Type> WithNested(Type type) => type.GetNestedTypes(Declared).SelectMany(WithNested).Prepend(type);

    private static bool HasCode(MethodInfo method) => !method.IsAbstract && !method.ContainsGenericParameters;

    /// <summary>
    /// The body of an async method, and the runtime's private class that resumes it, which ReadyToRun leaves out if the result is a class.
    /// </summary>
    private static IEnumerable<MethodInfo> Continuations(MethodInfo method)
    {
        if (method.GetCustomAttribute<AsyncStateMachineAttribute>()?.StateMachineType is not { } machine) return [];
        if (machine.IsGenericTypeDefinition) machine = machine.MakeGenericType(method.DeclaringType!.GenericTypeArguments);
        var box = typeof(AsyncTaskMethodBuilder<>).GetNestedType("AsyncStateMachineBox`1", Declared);
        if (box is null || method.ReturnType.GenericTypeArguments is not [var result]) return machine.GetMethods(Declared);
        box = box.MakeGenericType(result, machine);
        // It only creates a delegate.
        RuntimeHelpers.RunClassConstructor(box.TypeHandle);
        return [.. machine.GetMethods(Declared), .. box.GetMethods(Declared).Where(HasCode)];
    }

    private static void Compile(MethodInfo method)
    {
        // PrepareMethod skips a virtual method that has no entry point yet.
        _ = method.MethodHandle.GetFunctionPointer();
        RuntimeHelpers.PrepareMethod(method.MethodHandle, [.. method.DeclaringType!.GenericTypeArguments.Select(type => type.TypeHandle)]);
    }

    private static void Link(MethodInfo method)
    {
        try
        {
            Marshal.Prelink(method);
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            // This system lacks the function. Its caller reports that, if it is ever needed.
        }
    }
}
