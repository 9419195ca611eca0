using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace OrleansGeo.Tests.Architecture;

/// <summary>The operator <c>?:</c> only chooses a value. Code that awaits or throws under a condition uses <c>if</c>.</summary>
public sealed class ConditionalTests
{
    private static readonly CSharpParseOptions s_options =
        new(LanguageVersion.Preview, DocumentationMode.None, preprocessorSymbols: ["PLANTED_BUGS"]);

    [Fact]
    public void No_conditional_expression_of_the_product_awaits_or_throws() =>
        Expect.Nothing(Repository.Current.Sources
            .Where(static file => !file.Path.StartsWith("Tests/", StringComparison.Ordinal))
            .SelectMany(Findings));

    [Theory]
    [InlineData("var x = a ? b : throw new E();")]
    [InlineData("var x = a ? throw new E() : b;")]
    [InlineData("var x = a ? F(await b) : c;")]
    [InlineData("var x = await a ? b : c;")]
    [InlineData("await (a ? Task.CompletedTask : F());")]
    [InlineData("var x = a ? () => b ? c : throw new E() : d;")]
    public void Await_or_throw_in_a_conditional_expression_is_reported(string code) => Assert.Single(Findings(Sample(code)));

    [Theory]
    [InlineData("var x = a ? b : c;")]
    [InlineData("var x = a ? b ?? throw new E() : c;")]
    [InlineData("var x = a switch { 1 => await b, _ => throw new E() };")]
    [InlineData("var x = a ? F(async () => await b) : c;")]
    [InlineData("await F(a ? b : c);")]
    public void Other_uses_of_await_and_throw_are_not_reported(string code) => Expect.Nothing(Findings(Sample(code)));

    private static IEnumerable<string> Findings(TextFile file) =>
        CSharpSyntaxTree.ParseText(file.Text, s_options).GetRoot().DescendantNodes().Where(IsForbidden).Select(node =>
            $"{file.Path}:{node.GetLocation().GetLineSpan().StartLinePosition.Line + 1} has await or throw in ?:, so write it with if");

    private static bool IsForbidden(SyntaxNode node) => node switch
    {
        ThrowExpressionSyntax => node.Parent is ConditionalExpressionSyntax,
        AwaitExpressionSyntax { Expression: ParenthesizedExpressionSyntax { Expression: ConditionalExpressionSyntax } } => true,
        AwaitExpressionSyntax => node.Ancestors().TakeWhile(static outer => outer is not AnonymousFunctionExpressionSyntax)
            .OfType<ConditionalExpressionSyntax>().Any(),
        _ => false,
    };

    private static TextFile Sample(string code) => new("S.cs", $"async Task RunAsync() {{ {code} }}");
}
