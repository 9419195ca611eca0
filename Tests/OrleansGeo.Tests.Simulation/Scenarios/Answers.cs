namespace OrleansGeo.Tests.Simulation.Scenarios;

/// <summary>Checks answers in scenarios.</summary>
internal static class Answers
{
    /// <summary>Returns the value of an answer that must have succeeded.</summary>
    public static T Ok<T>(GeoResult<T> result)
        where T : class
    {
        Assert.True(result.IsOk, result.Error?.ToString());
        return result.Value;
    }
}
