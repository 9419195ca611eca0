namespace OrleansGeo.Tests.Api.Demo;

/// <summary>The tests that share a demo. Each has databases of its own, ends its faults, and changes no node permanently.</summary>
[CollectionDefinition(Name)]
public sealed class SharedDemo : ICollectionFixture<DemoFixture>
{
    public const string Name = "Shared demo";
}
