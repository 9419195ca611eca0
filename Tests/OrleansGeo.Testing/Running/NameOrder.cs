using Xunit.Sdk;
using Xunit.v3;

namespace OrleansGeo.Testing;

/// <summary>Runs tests in the order of their names. xunit's own order changes with every build, and with the folder of the clone.</summary>
public sealed class NameOrder : ITestCaseOrderer, ITestMethodOrderer, ITestClassOrderer, ITestCollectionOrderer
{
    /// <summary>The collection for the longest class of a project. It starts first, so that it does not run alone at the end.</summary>
    public const string First = "first";

    // './geo check' names the classes that are most likely to find a fault, so that they run before its time is up.
    private static readonly string[] s_preferred = (Environment.GetEnvironmentVariable("GEO_CLASS_ORDER") ?? "")
        .Split(' ', StringSplitOptions.RemoveEmptyEntries);

    public IReadOnlyCollection<TTestCase> OrderTestCases<TTestCase>(IReadOnlyCollection<TTestCase> testCases)
        where TTestCase : notnull, ITestCase => [.. testCases.OrderBy(static test => test.TestCaseDisplayName, StringComparer.Ordinal)];

    public IReadOnlyCollection<TTestMethod?> OrderTestMethods<TTestMethod>(IReadOnlyCollection<TTestMethod?> testMethods)
        where TTestMethod : notnull, ITestMethod => [.. testMethods.OrderBy(static method => method?.MethodName, StringComparer.Ordinal)];

    public IReadOnlyCollection<TTestClass?> OrderTestClasses<TTestClass>(IReadOnlyCollection<TTestClass?> testClasses)
        where TTestClass : notnull, ITestClass => [.. testClasses.OrderBy(static type => type?.TestClassName, StringComparer.Ordinal)];

    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
        [.. testCollections.OrderBy(static collection => collection.TestCollectionDisplayName != First)
            .ThenBy(static collection => Array.FindIndex(s_preferred, collection.TestCollectionDisplayName.Contains))
            .ThenBy(static collection => collection.TestCollectionDisplayName, StringComparer.Ordinal)];
}
