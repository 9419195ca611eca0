namespace OrleansGeo.GrainInterfaces;

/// <summary>Among the services of a silo if the silo has a node.</summary>
/// <param name="Region">The region of the node.</param>
internal sealed record NodeOnSilo(string Region);
