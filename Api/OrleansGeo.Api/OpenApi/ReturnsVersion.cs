namespace OrleansGeo.Api.OpenApi;

/// <summary>Metadata of the endpoints whose successful responses have an <c>ETag</c>.</summary>
internal sealed record ReturnsVersion;
