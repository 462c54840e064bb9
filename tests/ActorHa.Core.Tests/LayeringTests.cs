using Mono.Cecil;

namespace ActorHa.Core.Tests;

/// <summary>The core's classes of logic form layers. The state, the view, events and messages are data, which any class may use.</summary>
public sealed class LayeringTests
{
    private static readonly ModuleDefinition Core = ModuleDefinition.ReadModule(typeof(ClusterDecider).Assembly.Location);

    private static readonly Dictionary<string, TypeDefinition> Logic = Core.Types.Where(IsLogic).ToDictionary(type => type.Name);

    private static readonly Dictionary<string, HashSet<string>> Calls = Logic.ToDictionary(type => type.Key, type => CalledBy(type.Value));

    [Fact]
    public void The_calls_between_classes_are_found()
    {
        Assert.Contains(nameof(VmRules), Calls[nameof(ClusterDecider)]);
        Assert.Contains(nameof(Affinity), Reached(nameof(Eligibility)));
        Assert.True(Decides(nameof(VmRules)));
    }

    [Fact]
    public void No_class_calls_itself_through_another()
    {
        var inCycles = Logic.Keys.Where(type => Reached(type).Contains(type)).ToList();
        var calls = inCycles.Select(type => $"{type} calls {string.Join(", ", Calls[type].Intersect(inCycles))}");
        Assert.True(inCycles.Count == 0, string.Join(Environment.NewLine, calls));
    }

    [Theory]
    [InlineData(nameof(Eligibility))]
    [InlineData(nameof(VmProcesses))]
    public void An_input_that_only_answers_the_rules_runs_none_of_them(string type) => Assert.DoesNotContain(Reached(type), Decides);

    [Fact]
    public void Every_method_that_permits_a_start_asks_eligibility()
    {
        var writers = Logic.Values.SelectMany(MethodsOf).Where(method => Uses(method, nameof(VmStarting), ".ctor")).ToList();

        Assert.Contains(writers, method => method.DeclaringType.Name == nameof(Takeover));
        Assert.All(writers, method => Assert.True(Uses(method, nameof(Eligibility), nameof(Eligibility.OfStart)), method.FullName));
    }

    [Fact]
    public void Only_the_capabilities_name_a_hypervisors_driver()
    {
        var naming = Core.Types.Where(type => Operands(type).Any(operand => operand is "qemu" or "libvirt" or "proxmox"));
        Assert.Equal([nameof(DriverCapabilities)], naming.Select(type => type.Name));
    }

    /// <summary><see cref="Derived"/> only keeps the results of others beside a state.</summary>
    private static bool IsLogic(TypeDefinition type) =>
        type.Namespace == typeof(ClusterDecider).Namespace
        && type.Name != nameof(Derived)
        && !type.Methods.Any(method => method.Name == "PrintMembers");

    private static bool Decides(string type) => Logic[type].Methods.Any(method => method.ReturnType.Name == nameof(Decision));

    private static HashSet<string> CalledBy(TypeDefinition type) =>
    [
        .. Operands(type).OfType<MemberReference>()
            .Select(member => Outermost(member.DeclaringType)?.Name ?? "")
            .Where(name => name != type.Name && Logic.ContainsKey(name)),
    ];

    /// <summary>Lambdas and iterators are nested types.</summary>
    private static IEnumerable<object?> Operands(TypeDefinition type) => type.Methods
        .Where(method => method.HasBody)
        .SelectMany(method => method.Body.Instructions.Select(instruction => instruction.Operand))
        .Concat(type.NestedTypes.SelectMany(Operands));

    private static IEnumerable<MethodDefinition> MethodsOf(TypeDefinition type) =>
        type.Methods.Where(method => method.HasBody).Concat(type.NestedTypes.SelectMany(MethodsOf));

    private static bool Uses(MethodDefinition method, string type, string member) => method.Body.Instructions
        .Select(instruction => instruction.Operand)
        .OfType<MethodReference>()
        .Any(called => called.DeclaringType.Name == type && called.Name == member);

    private static TypeReference? Outermost(TypeReference? type) => type?.DeclaringType is { } outer ? Outermost(outer) : type;

    private static HashSet<string> Reached(string from)
    {
        var (reached, open) = (new HashSet<string>(), new Queue<string>([from]));
        while (open.TryDequeue(out var next))
            foreach (var called in Calls[next].Where(reached.Add)) open.Enqueue(called);
        return reached;
    }
}
