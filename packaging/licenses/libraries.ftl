<#-- The template of license-maven-plugin: a line for each library, with its name, its version and its licences. -->
<#list dependencyMap as entry>
<#assign library = entry.getKey()>
${library.groupId}:${library.artifactId} ${library.version} ${entry.getValue()?sort?join(" or ")}
</#list>
