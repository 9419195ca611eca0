using Xunit.v3;

namespace OrleansGeo.Testing;

/// <summary>Puts a test, or all tests of a class, into the long tier. The other tiers leave it out, and its time limit is higher.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class LongAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "long")];
}
