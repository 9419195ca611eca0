namespace OrleansGeo.Ranges;

/// <summary>The cluster does not accept this node with the data that it has. The message is for the user.</summary>
public sealed class NodeExcludedException(string message) : Exception(message);
