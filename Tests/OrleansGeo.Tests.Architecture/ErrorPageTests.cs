using System.Text.RegularExpressions;

namespace OrleansGeo.Tests.Architecture;

/// <summary>docs/errors.md lists the codes that the product has.</summary>
public sealed partial class ErrorPageTests
{
    private static readonly string[] s_members = ["type", "code", "detail", "field", "facts", "retryable"];

    private static IEnumerable<string> Product => Repository.Current.Sources
        .Where(static file => ProductPath().IsMatch(file.Path)).Select(static file => file.Text);

    private static HashSet<string> Listed => [.. Codes(Quoted(), Repository.Current.Read("docs/errors.md")).Except(s_members)];

    [Fact]
    public void Every_code_is_listed() => Expect.Nothing(Product.SelectMany(static text => Codes(Created(), text)).Except(Listed));

    [Fact]
    public void Every_listed_code_exists() => Expect.Nothing(Listed.Except(Product.SelectMany(static text => Codes(Literal(), text))));

    private static IEnumerable<string> Codes(Regex form, string text) => form.Matches(text).Select(static one => one.Groups["code"].Value);

    [GeneratedRegex(@"^(Grains|GrainInterfaces|Api)/(?!OrleansGeo\.Cli/)")]
    private static partial Regex ProductPath();

    [GeneratedRegex("`(?<code>[a-z][a-z0-9-]*)`")]
    private static partial Regex Quoted();

    [GeneratedRegex("\"(?<code>[a-z][a-z0-9-]*)\"")]
    private static partial Regex Literal();

    // The code follows the kind of the error, or is an argument of a method that makes one.
    [GeneratedRegex("""(GeoErrorKind\.\w+,|\bRefusal\(|\b(Wrong|Malformed|Error|Refuse)\(([^,;]*,)?)\s*"(?<code>[a-z]+(-[a-z0-9]+)+)",""")]
    private static partial Regex Created();
}
