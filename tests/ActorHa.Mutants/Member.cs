using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorHa.Mutants;

/// <summary>A member of a type, as it stands in its file.</summary>
/// <param name="Name">Its types and its own name: DecisionEngine.Receive. What a type begins with is named as a constructor: Beat.Beat.</param>
/// <param name="File">The file.</param>
/// <param name="Tokens">Its text, cut into words and signs.</param>
public sealed record Member(string Name, string File, IReadOnlyList<SyntaxToken> Tokens)
{
    private readonly Squeezed _text = Squeezed.Of(Tokens);

    /// <summary>All members of a file, in their order.</summary>
    public static IEnumerable<Member> Of(string file, string source)
    {
        var tree = CSharpSyntaxTree.ParseText(source, new CSharpParseOptions(LanguageVersion.Preview));
        foreach (var member in tree.GetRoot().DescendantNodes().OfType<MemberDeclarationSyntax>())
            foreach (var name in Names(member))
                yield return new Member(string.Join('.', Types(member).Append(name)), file, [.. TokensOf(member)]);
    }

    /// <summary>Whether this is its name, or the end of it.</summary>
    public bool IsCalled(string name) => Name == name || Name.EndsWith("." + name, StringComparison.Ordinal);

    /// <summary>Where an expression stands in it, each time.</summary>
    public IEnumerable<Place> All(Squeezed expression) => _text.All(expression).Select(at => new Place(this, at.Start, at.End));

    private static IEnumerable<SyntaxToken> TokensOf(MemberDeclarationSyntax member)
    {
        if (member is not BaseTypeDeclarationSyntax type) return member.DescendantTokens();
        // Up to its members, which have names of their own.
        return type.DescendantTokens().TakeWhile(t => t != type.OpenBraceToken);
    }

    private static IEnumerable<string> Types(MemberDeclarationSyntax member) =>
        member.Ancestors().OfType<BaseTypeDeclarationSyntax>().Reverse().Select(t => t.Identifier.Text);

    private static IEnumerable<string> Names(MemberDeclarationSyntax member) => member switch
    {
        BaseTypeDeclarationSyntax type => [$"{type.Identifier.Text}.{type.Identifier.Text}"],
        BaseFieldDeclarationSyntax field => field.Declaration.Variables.Select(v => v.Identifier.Text),
        ConstructorDeclarationSyntax constructor => [constructor.Identifier.Text],
        MethodDeclarationSyntax method => [method.Identifier.Text],
        PropertyDeclarationSyntax property => [property.Identifier.Text],
        EnumMemberDeclarationSyntax value => [value.Identifier.Text],
        IndexerDeclarationSyntax => ["this"],
        BaseMethodDeclarationSyntax => ["operator"],
        _ => [],
    };
}
