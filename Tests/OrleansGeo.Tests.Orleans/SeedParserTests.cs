using System.Text;
using OrleansGeo.Grains;
using OrleansGeo.Silo;

namespace OrleansGeo.Tests.Orleans;

/// <summary>Parses slightly modified cluster files and seeds of 'geo-silo init'. See <see cref="ParserProperty"/>.</summary>
public sealed class SeedParserTests
{
    [Fact]
    public void Mutated_cluster_file_is_refused_or_parsed() => ParserProperty.Holds(
        "cluster file",
        prng => ClusterFile.New("geo-1", [SeedOf(prng, 0), SeedOf(prng, 1)]).ToText(),
        text => Refusing(() => ClusterFile.Parse(Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)), "test").ToText()));

    [Fact]
    public void Mutated_seed_is_refused_or_parsed() => ParserProperty.Holds(
        "--seed",
        prng => TextOf(SeedOf(prng, 0)),
        text => Refusing(() => TextOf(InitCommand.Parse(text, 0))));

    private static SeedNode SeedOf(Prng prng, int position) => new(
        position + 1, $"n{position}", "us-east1", $"us-east1-{(char)('a' + prng.Below(3))}",
        prng.Chance(0.5) ? "http://127.0.0.1:7101" : null);

    private static string TextOf(SeedNode seed) =>
        $"{seed.Name}={seed.Region}/{seed.Zone}{(seed.HttpAddress is { } address ? $"@{address}" : "")}";

    private static string Refusing(Func<string> rewrite)
    {
        try
        {
            return rewrite();
        }
        catch (NodeRefusedException refusal)
        {
            throw new RefusedException(refusal.Message);
        }
    }
}
