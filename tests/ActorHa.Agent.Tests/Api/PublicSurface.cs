using System.Reflection;

namespace ActorHa.Agent.Tests.Api;

/// <summary>What a program that was built against an assembly can refer to, one line for each member.</summary>
internal static class PublicSurface
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    /// <summary>Every record has these.</summary>
    private static readonly string[] Generated =
        ["Equals", "GetHashCode", "ToString", "<Clone>$", "op_Equality", "op_Inequality", "value__"];

    public static IEnumerable<string> Of(Assembly assembly) =>
        from type in assembly.GetExportedTypes()
        from member in type.GetMembers(Declared)
        where !Generated.Contains(member.Name)
        let signature = Signature(member)
        where signature is not null
        select $"{type.FullName!["ActorHa.".Length..]} {signature}";

    private static string? Signature(MemberInfo member) => member switch
    {
        ConstructorInfo made => $"new({Parameters(made)})",
        MethodInfo method => $"{method.Name}({Parameters(method)}): {Name(method.ReturnType)}",
        FieldInfo { DeclaringType.IsEnum: true } value => $"{value.Name} = {value.GetRawConstantValue()}",
        FieldInfo field => $"{field.Name}: {Name(field.FieldType)}",
        _ => null,
    };

    private static string Parameters(MethodBase method) => string.Join(", ", method.GetParameters().Select(p => Name(p.ParameterType)));

    private static string Name(Type type)
    {
        if (type.IsByRef) return $"ref {Name(type.GetElementType()!)}";
        return type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(Name))}>" : type.Name;
    }
}
